/** The checks that compare the replies of all nodes. They do no I/O. */
import type { MemberReport, NodeReport } from "../status/node-report.ts";
import { error, good, warning, timeText, unknown, type CheckResult } from "@ferrite/node/checkup";
import { isLoopbackAddress, SETTINGS, parseHostPort } from "@ferrite/node/config";
import { linkProblemIn } from "../status/member-report.ts";
import { shellWord } from "../terminal/typed-command.ts";
import { LAG_ENTRIES_MAX } from "../status/cluster-report.ts";
import type { ClusterResult } from "./diagnosis.ts";
import { isReachedByOthers, type AnsweringMember, type ExaminedMember } from "./examined-node.ts";

/** Null if the text is about something else. */
export function safeModeCheck(text: string, configFile = "FILE"): CheckResult | null {
  const [, position] = /\bsafe mode at (\d+\.\d+):/.exec(text) ?? [];
  if (position === undefined) return null;
  return error("safe-mode", {
    symptom: text,
    cause:
      "the command crashes or hangs the node, which serves nothing until it is skipped or retried",
    command: `ferrite safe-mode skip ${position} --config ${configFile}   # on the node's host; or retry instead of skip`,
  });
}

/**
 * Explains members that run with a new node ID. Only a node that has kept its own ID knows the current voters, so only its report
 * can show that the quorum is lost permanently. Null if there are no such members.
 */
export function rejoinCheck(reports: readonly NodeReport[]): CheckResult | null {
  const check = "rejoin";
  const names = [...new Set(reports.flatMap(({ rejoining }) => rejoining))].toSorted();
  if (names.length === 0) return null;
  const symptom = `running with a new node ID, and waiting to be added again: ${names.join(", ")}`;
  const why =
    "a node whose disk was lost, corrupt or an older copy cannot vote until a quorum of the other voters adds it again";
  if (reports.some(({ leaderId, writeRefusal }) => leaderId !== null && writeRefusal === null))
    return warning(check, { symptom, cause: why, command: "ferrite member list" });
  const survivor = reports.find(({ nodeName }) => !names.includes(nodeName));
  if (survivor === undefined) {
    return error(check, {
      symptom,
      cause: `${why}; if too few have kept their disks, the cluster needs \`ferrite recover --from-survivor\``,
      command:
        "ferrite doctor --host OTHER   # a member that has kept its disk; start it if it is down",
    });
  }
  const voters = survivor.members.filter(({ learner }) => !learner).map(({ name }) => name);
  const kept = voters.filter((name) => !names.includes(name));
  if (kept.length > voters.length / 2) {
    const command = `ferrite status   # ${kept.join(", ")} can form a quorum: start those that are down`;
    return error(check, { symptom, cause: why, command });
  }
  return error(check, {
    symptom,
    cause:
      `${why}, but only ${kept.length} of ${voters.length} voters can still vote. Put the newest disks back, or recover, which ` +
      "loses the writes that the survivor has not received (see docs/operating/disaster-recovery.md)",
    command: `ferrite recover --from-survivor --config FILE   # stop all nodes, then run it on the survivor with the newest disk: ${(kept.length > 0 ? kept : [survivor.nodeName]).join(" or ")}`,
  });
}

/** @param contacted the report of the node that was contacted first, which is none of the members if it has a new node ID */
export function clusterChecks(
  members: readonly ExaminedMember[],
  contacted: readonly NodeReport[] = [],
): readonly ClusterResult[] {
  const answering = members.filter(
    (member): member is AnsweringMember => typeof member.answer !== "string",
  );
  const reports = [
    ...answering.map(({ answer }) => answer.status),
    ...contacted.filter(({ nodeId, members }) => !members.some(({ id }) => id === nodeId)),
  ];
  const rejoin = rejoinCheck(reports);
  const rejoining = new Set(reports.flatMap((report) => report.rejoining));
  const others = members.filter(({ name }) => !rejoining.has(name));
  return [
    ...(rejoin === null ? [] : [rejoin]),
    ...others.flatMap((member) => silenceCheck(member, answering) ?? []),
    quorumCheck(members, answering, rejoin?.command ?? null),
    ...leaderChecks(answering),
    ...joinChecks(answering),
    ...linkChecks(answering),
    ...clockChecks(answering),
    versionCheck(answering),
    ...settingChecks(answering),
    ...alarmChecks(answering),
  ];
}

/** Explains why a member gave no answer. It advises starting the node only if nothing shows that it is running. */
function silenceCheck(
  member: ExaminedMember,
  answering: readonly AnsweringMember[],
): CheckResult | null {
  const check = "answer";
  const { name, answer, startCommand, ownProblem = null } = member;
  if (typeof answer !== "string") return null;
  const safeMode = safeModeCheck(`${name}: ${answer}`);
  if (safeMode !== null) return safeMode;
  const symptom = `${name} does not respond: ${answer}`;
  const views = answering.flatMap((each) =>
    each.answer.status.members.filter((seen) => seen.name === name),
  );
  const isReached = isReachedByOthers(member, answering);
  const problem = isReached ? null : linkProblem(answering, name);
  // A paused process keeps its connections, so it also looks like one that cannot be dialed.
  if (problem !== null && member.isStuck !== true) {
    const symptom = `${name} is running, but has no link to the cluster`;
    const command = linkCommand(name, problem, views[0]);
    return error("links", { symptom, cause: problem, command });
  }
  if (ownProblem !== null) return { ...ownProblem, state: isReached ? "warning" : "error" };
  if (isReached) {
    const address = views[0].clientAddress;
    const cause = isLoopbackAddress(address)
      ? `the other nodes can reach it, but it announces the loopback address ${address} to clients`
      : "the other nodes can reach it, but the address that it announces to clients is " +
        "unreachable from here";
    const command = `${portTest(address)}   # on a client; if it fails, check node-address or client-announce on ${name}, and the firewall`;
    return warning(check, { symptom, cause, command });
  }
  const isGossiping = views.some(
    (seen) => seen.isGossiping && seen.health === "alive" && seen.suspectedBy.length === 0,
  );
  const down = { symptom, cause: "the node is down, hung or unreachable", command: startCommand };
  if (!isGossiping) return error(check, down);
  const cause =
    "it is running, because its gossip arrives, but no node can connect to its peer port";
  return error(check, { symptom, cause, command: linkCommand(name, cause, views[0]) });
}

function linkProblem(answering: readonly AnsweringMember[], name: string): string | null {
  return linkProblemIn(
    answering.flatMap(({ answer }) => answer.membership ?? []),
    name,
  );
}

/** An address that cannot be dialed is tested from another node. For other causes, the node's own files are checked. */
function linkCommand(name: string, cause: string, seen?: { readonly peerAddress: string }): string {
  const address = seen?.peerAddress ?? "";
  return isLoopbackAddress(address) || cause.includes("is refused:")
    ? `ferrite doctor --config FILE   # on the host of ${name}`
    : `${portTest(address)}   # on another node`;
}

function portTest(address: string): string {
  const { host, port } = parseHostPort(address) ?? { host: "HOST", port: "PORT" };
  return `nc -vz ${shellWord(host)} ${port}`;
}

function quorumCheck(
  members: readonly ExaminedMember[],
  answering: readonly AnsweringMember[],
  rejoinCommand: string | null,
): CheckResult {
  const check = "quorum";
  const voters = members.filter((member) => !member.isLearner);
  const up = voters.filter(
    (member) => typeof member.answer !== "string" || isReachedByOthers(member, answering),
  );
  const majority = Math.floor(voters.length / 2) + 1;
  const spare = up.length - majority;
  const seen = `${up.length} of ${voters.length} voters are up, ${majority} are needed`;
  const silent = voters.find((member) => !up.includes(member));
  const command =
    rejoinCommand ?? (silent && silenceCheck(silent, answering)?.command) ?? "ferrite member list";
  if (spare < 0) {
    const cause =
      "without a quorum nothing can be committed: writes are rejected, and soon reads are too";
    return error(check, { symptom: seen, cause, command });
  }
  if (voters.length === 1) return good(check, "single node, no failover");
  if (spare > 0)
    return good(check, `${seen}: ${spare === 1 ? "one more" : `${spare} more`} may fail`);
  const cause = "if one more voter fails, the cluster stops accepting writes";
  if (silent !== undefined) return warning(check, { symptom: seen, cause, command });
  return warning(check, {
    symptom: `${seen}: with ${voters.length} voters none may fail`,
    cause: "an even number of voters tolerates no more failures than one voter fewer",
    command: oneMoreVoter(members),
  });
}

/** The command that adds a voter: it promotes a learner, or adds the next free name in the members' naming pattern. */
export function oneMoreVoter(
  all: readonly Pick<ExaminedMember, "name" | "isLearner" | "isStandby">[],
): string {
  // A voter in the standby region would slow down writes.
  const members = all.filter(({ isStandby }) => isStandby !== true);
  const learner = members.find(({ isLearner }) => isLearner);
  if (learner !== undefined) return `ferrite member promote ${learner.name}`;
  const numbered = members.flatMap(({ name }) => {
    const match = /^(.*\D)(\d{1,9})$/.exec(name);
    return match === null ? [] : [{ kind: match[1], number: Number(match[2]) }];
  });
  const [highest = { kind: "node", number: members.length }] = numbered.toSorted(
    (a, b) => b.number - a.number,
  );
  const next = `${highest.kind}${highest.number + 1}`;
  return `ferrite member add ${next}   # then start ${next}`;
}

function leaderChecks(answering: readonly AnsweringMember[]): readonly CheckResult[] {
  const check = "leader";
  if (answering.length === 0) return [];
  const furthest = Math.max(...answering.map(({ answer }) => answer.status.commitIndex));
  const found = answering.flatMap(({ name, answer: { status } }): CheckResult[] => {
    const lag = furthest - status.appliedIndex;
    if (status.leaderId === null || status.writeRefusal !== null) {
      const symptom = `writes through ${name} are rejected: ${status.writeRefusal ?? "it has no leader"}`;
      const cause =
        status.leaderId === null
          ? "the node is partitioned from the quorum, or an election is in progress"
          : "the error message gives the reason";
      return [error(check, { symptom, cause, command: "ferrite status" })];
    }
    if (lag <= LAG_ENTRIES_MAX) return [];
    const symptom = `${name} is ${lag} entries behind`;
    const cause = "the node was offline, or its disk or CPU cannot keep up";
    return [
      warning(check, { symptom, cause, command: "ferrite status   # repeat: LAG should decrease" }),
    ];
  });
  if (found.length > 0) return found;
  const leader = answering.find(({ answer }) => answer.status.role === "leader");
  return [good(check, `${leader?.name ?? "a node"} is the leader, and all nodes accept writes`)];
}

/** Removes duplicates, because the nodes of a group usually give the same reason. */
function joinChecks(answering: readonly AnsweringMember[]): readonly CheckResult[] {
  const problems = new Set(answering.flatMap(({ answer }) => answer.status.shardProblem ?? []));
  return [...problems].map(joinCheck);
}

export function joinCheck(symptom: string): CheckResult {
  return error("shard-join", {
    symptom,
    cause:
      "the first shard must admit a shard by an invitation, join-token or member-join auto; after " +
      "that, a shard that cannot reach it serves only while it reaches a majority of the shards",
    command: "ferrite doctor --host OTHER   # a node of the first shard",
  });
}

function versionCheck(answering: readonly AnsweringMember[]): CheckResult {
  const check = "versions";
  const membership = answering.find(({ answer }) => answer.membership !== null)?.answer.membership;
  const members = membership?.members ?? [];
  const versions = [...new Set(members.flatMap(({ version }) => version ?? []))].toSorted();
  const levels = members.flatMap(({ featureLevel }) => featureLevel ?? []);
  const level = membership?.featureLevel ?? null;
  if (versions.length > 1) {
    const symptom = `the cluster runs mixed versions: ${versions.join(" and ")}`;
    const cause =
      "a rolling upgrade is unfinished; new features stay disabled until the last node is " +
      "upgraded";
    const command = "ferrite member list   # VERSION: upgrade the older nodes, the leader last";
    return warning(check, { symptom, cause, command });
  }
  if (level !== null && levels.length > 0 && Math.min(...levels) > level) {
    const symptom = `the cluster is at feature level ${level}, but its nodes support ${Math.min(...levels)}`;
    const cause = "the level is raised automatically once all members are connected";
    return warning(check, { symptom, cause, command: "ferrite member list" });
  }
  return good(
    check,
    `all nodes run ${versions[0] ?? "the same version"}, feature level ${level ?? "unknown"}`,
  );
}

function settingChecks(answering: readonly AnsweringMember[]): readonly ClusterResult[] {
  const check = "settings-alike";
  const said = answering.filter(({ answer }) => answer.settings !== null);
  const names = new Set(said.flatMap(({ answer }) => [...(answer.settings?.keys() ?? [])]));
  const found = [...names].flatMap((name): ClusterResult[] => {
    const values = said.map(({ answer }) => answer.settings?.get(name) ?? "");
    if (new Set(values).size <= 1) return [];
    const list = said.map(
      (member, at) => `${member.name}: ${values[at] === "" ? '""' : values[at]}`,
    );
    const { command, on } = alikeCommand(name, values, said);
    const symptom = `${name} differs (${list.join(", ")})`;
    const cause =
      "clients see different behavior depending on which node they use or which node is the leader";
    return [{ ...warning(check, { symptom, cause, command }), on }];
  });
  if (found.length > 0 || said.length < 2) return found;
  return [good(check, "settings that should match are the same on all nodes")];
}

/**
 * The command that gives the other nodes the first node's value. For a yes/no setting it always chooses yes, the safe
 * value, so that it never advises opening a node or disabling encryption, which cannot be turned off again.
 */
function alikeCommand(
  name: string,
  values: readonly string[],
  said: readonly AnsweringMember[],
): { readonly command: string; readonly on: readonly string[] } {
  const wanted = values.includes("yes") ? "yes" : (values[0] ?? "");
  const others = said.flatMap((member, at) => (values[at] === wanted ? [] : [member.name]));
  const where = others.join(", ");
  const value = wanted === "" ? "''" : shellWord(wanted);
  const isLive = Object.values(SETTINGS).some((each) => each.name === name && each.live === true);
  const command = isLive
    ? `redis-cli config set ${name} ${value}   # on ${where}, and in its configuration file`
    : `echo ${shellWord(`${name} ${wanted}`)} >> /etc/ferrite/ferrite.conf   # on ${where}: ` +
      "then restart one node at a time";
  return { command, on: others };
}

/** Reports the alarms in the cluster's replicated state. */
function alarmChecks(answering: readonly AnsweringMember[]): readonly CheckResult[] {
  const membership = answering.find(({ answer }) => answer.membership !== null)?.answer.membership;
  return (membership?.alarms ?? []).map(({ kind, nodeId, text }) => {
    const name = membership?.members.find(({ id }) => id === nodeId)?.name ?? "the cluster";
    return error("alarms", {
      symptom: `${name}: ${kind}: ${text}`,
      cause: "the alarm is recorded in the cluster's replicated state",
      command: "redis-cli ferrite.state check   # compares the data of all members again",
    });
  });
}

const OFFSET_MS_MAX = 500;
/** A larger offset is an error, because a new certificate may then be rejected as not yet valid. */
const OFFSET_MS_ERROR = 60_000;

/** Checks the offsets between the nodes' clocks. */
function clockChecks(answering: readonly AnsweringMember[]): readonly CheckResult[] {
  const check = "clocks";
  const clocks = answering.flatMap(({ name, answer: { clock } }) =>
    clock === null ? [] : [{ name, ...clock }],
  );
  if (answering.length < 2) return [];
  if (clocks.length < 2)
    return [unknown(check, "this user is not allowed to run TIME on the nodes")];
  const sorted = clocks.toSorted((a, b) => a.offsetMs - b.offsetMs);
  const [first, last] = [sorted[0], sorted.at(-1)!];
  const apartMs = last.offsetMs - first.offsetMs;
  const uncertaintyMs = first.uncertaintyMs + last.uncertaintyMs;
  // An offset within the measurement uncertainty does not count.
  if (apartMs - uncertaintyMs < OFFSET_MS_MAX) {
    return [good(check, `the clocks are at most ${timeText(apartMs + uncertaintyMs)} apart`)];
  }
  const found = {
    symptom: `the clock of ${last.name} is ${timeText(apartMs)} ahead of that of ${first.name}`,
    cause:
      "keys and users expire by the leader's clock unless it is far from the others, and each " +
      "node checks certificates against its own clock",
    command: `timedatectl set-ntp true && timedatectl   # on ${first.name} and ${last.name}`,
  };
  return [apartMs >= OFFSET_MS_ERROR ? error(check, found) : warning(check, found)];
}

/** Checks the links between nodes, which can be down although both nodes are reachable from here. */
function linkChecks(answering: readonly AnsweringMember[]): readonly ClusterResult[] {
  const check = "links";
  if (answering.length < 2) return [];
  const pairs = answering.flatMap((from) =>
    answering.filter((to) => to !== from).map((to) => ({ from, to, seen: seenFrom(from, to) })),
  );
  const cut = pairs.filter(({ seen }) => seen?.connected === false);
  const results: ClusterResult[] = cut.map(({ from, to, seen }) =>
    error(check, {
      symptom: `${from.name} has no connection to ${to.name}, although both are reachable from here`,
      cause:
        linkProblem([from], to.name) ??
        "a firewall blocks its peer port, its address has changed, or one node rejects the " +
          "other's certificate",
      command: `${portTest(seen?.peerAddress ?? "")}   # on ${from.name}; its log says why a certificate was rejected`,
    }),
  );
  const silent = pairs.filter(
    ({ seen }) =>
      seen?.connected === true && (seen.health === "suspected" || seen.health === "failed"),
  );
  for (const { from, to } of silent) {
    results.push({
      on: [to.name],
      ...warning(check, {
        symptom: `${to.name} does not respond to pings from ${from.name}`,
        cause:
          "a firewall drops UDP between them, or the node stalls at times; failover from a hung " +
          "leader will take longer",
        command: `redis-cli config get gossip-port   # on ${to.name}: allow this port for UDP and TCP`,
      }),
    });
  }
  return results.length > 0 ? results : [good(check, "all responding nodes can reach each other")];
}

function seenFrom(from: AnsweringMember, to: AnsweringMember): MemberReport | undefined {
  return from.answer.status.members.find(({ id }) => id === to.answer.status.nodeId);
}
