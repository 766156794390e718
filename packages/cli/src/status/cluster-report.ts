/** Combines the members' reports into the status and health of each shard and of the cluster, without I/O. */
import {
  certificateProblem,
  certificateWarnings,
  isLinked,
  type CertificateReport,
  type Group,
  type MemberReport,
  type NodeReport,
} from "./node-report.ts";
import { countSlots, SLOT_COUNT } from "@ferrite/node/slots";
import {
  movingSlots,
  awaitedShards,
  type ShardList,
  type ListedMove,
  type ListedShard,
} from "../connection/shard-discovery.ts";
import type { CheckResult } from "@ferrite/node/checkup";
import { bytesText } from "../terminal/progress-line.ts";

/** A shard's share of slots or memory is uneven above this multiple of the mean. */
export const UNEVEN_RATIO = 1.25;
/** Less memory above the mean than this is not worth a warning. */
export const UNEVEN_BYTES_MIN: number = 64 * 1024 * 1024;

/** By shard ID, the reports of the members that responded. */
export type ShardReports = ReadonlyMap<number, readonly NodeReport[]>;

/**
 * The checks between the shards of a cluster, for `ferrite status` and `ferrite doctor`. They do no I/O. Returns only errors and
 * warnings.
 */
export function shardChecks(list: ShardList, reports: ShardReports): CheckResult[] {
  const joined = list.shards.filter(({ clusterId }) => clusterId !== null);
  const repairs = repairChecks(list);
  const isQuiet = list.moves.length === 0 && repairs.length === 0;
  return [
    ...list.shards.flatMap((shard) => ownerChecks(shard, reports)),
    ...behindChecks(reports),
    ...(repairs.length > 0 ? repairs : moveChecks(list, reports)),
    ...(isQuiet ? balanceChecks(joined, reports) : []),
  ];
}

/** During an election two nodes can believe that they lead; the higher term is right. */
export function leaderOf(reports: readonly NodeReport[] = []): NodeReport | null {
  const leaders = reports.filter(({ role }) => role === "leader");
  return leaders.toSorted((one, other) => other.term - one.term).at(0) ?? null;
}

/** Why a shard that has joined serves no writes, or null. */
function outageOf(id: number, reports: ShardReports): string | null {
  const own = reports.get(id) ?? [];
  if (own.length === 0) return "cannot be reached";
  return own.some(({ leaderId }) => leaderId !== null) ? null : "has no leader";
}

function ownerChecks(shard: ListedShard, reports: ShardReports): CheckResult[] {
  const { id, clusterId, invited } = shard;
  const count = countSlots(shard.slots);
  const lost = count === 0 ? "" : `, so ${count} slots have no live owner`;
  if (clusterId === null) {
    const symptom = `shard ${id} (${invited.join(", ")}) is invited but has not joined${lost}`;
    const cause = "its nodes are not running, cannot reach the first shard, or were refused";
    const command = `ferrite doctor --host HOST   # a node of shard ${id} reports the reason`;
    return [{ check: "shards", state: count === 0 ? "warning" : "error", symptom, cause, command }];
  }
  const outage = outageOf(id, reports);
  if (outage === null) return [];
  const consequence =
    id === 0
      ? "; users cannot be changed, and the other shards serve only if they are a majority"
      : "";
  const symptom = `shard ${id} ${outage}${lost}`;
  const cause = `a quorum of its nodes is down or unreachable${consequence}`;
  const command = `ferrite status   # start the nodes of shard ${id} that do not respond`;
  return [{ check: "shards", state: "error", symptom, cause, command }];
}

function behindChecks(reports: ShardReports): CheckResult[] {
  return (leaderOf(reports.get(0))?.shardsBehind ?? []).map((id) => ({
    check: "shared-state",
    state: "error",
    symptom: `shard ${id} is behind: it has not confirmed the latest users, functions, indexes or settings`,
    cause:
      "it has no quorum or cannot reach the first shard; if a change replied INCOMPLETE, it may " +
      "still accept revoked users",
    command: `ferrite doctor --host HOST   # a node of shard ${id}; stop its nodes if a revocation cannot wait`,
  }));
}

function repairChecks(list: ShardList): CheckResult[] {
  const awaited = awaitedShards(list).map(({ id }) => `shard ${id}`);
  if (awaited.length === 0 && list.lostSlots.length === 0) return [];
  const found =
    awaited.length > 0
      ? {
          symptom: `a restored shard serves no keys, because these shards have not reported their slots: ${awaited.join(", ")}`,
          cause: "they may have newer data of its slots; start or recover them, or give them up",
        }
      : {
          symptom: `${countSlots(list.lostSlots)} slots have no owner`,
          cause:
            "a shard was restored from a state that lacks them; restore a newer backup, or give their keys up",
        };
  return [{ check: "repair", state: "error", ...found, command: "ferrite shard repair" }];
}

function moveChecks({ runningMoves, failure }: ShardList, reports: ShardReports): CheckResult[] {
  if (runningMoves.length === 0) {
    if (failure === null) return [];
    const symptom = `the latest plan of moves stopped early: ${failure}`;
    const cause = "every slot has an owner, but the remaining slots did not move";
    const command = "ferrite shard rebalance   # after fixing the cause";
    return [{ check: "moves", state: "warning", symptom, cause, command }];
  }
  return runningMoves.flatMap((move) => stuckMoveChecks(move, reports));
}

function stuckMoveChecks(move: ListedMove, reports: ShardReports): CheckResult[] {
  const down = [move.from, move.to, 0].find((id) => outageOf(id, reports) !== null);
  const reason =
    down === undefined
      ? (leaderOf(reports.get(move.from))?.moveProblem ?? null)
      : `shard ${down} ${outageOf(down, reports)}`;
  if (reason === null) return [];
  const state = down === undefined ? "warning" : "error";
  const symptom = `the move from shard ${move.from} to shard ${move.to} is stuck: ${reason}`;
  const cause =
    "a move needs its source, its target and the first shard; it resumes when they return, and ends when a lost one is recovered";
  const command = "ferrite shard list   # ferrite shard cancel drops the remaining moves";
  return [{ check: "moves", state, symptom, cause, command }];
}

function balanceChecks(shards: readonly ListedShard[], reports: ShardReports): CheckResult[] {
  const counts = shards.map(({ slots }) => countSlots(slots));
  const share = SLOT_COUNT / shards.length;
  const isUneven = counts.some(
    (count) => count > share * UNEVEN_RATIO || count < share / UNEVEN_RATIO,
  );
  if (isUneven) {
    const symptom = `the shards own between ${Math.min(...counts)} and ${Math.max(...counts)} slots`;
    const cause = "a shard was added without rebalancing, or a plan of moves stopped early";
    const command = "ferrite shard rebalance";
    return [{ check: "balance", state: "warning", symptom, cause, command }];
  }
  const used = shards.flatMap(({ id }) => {
    const { dataBytes: bytes = null, nodeName = "" } = leaderOf(reports.get(id)) ?? {};
    return bytes === null ? [] : [{ id, bytes, nodeName }];
  });
  const mean = used.reduce((sum, { bytes }) => sum + bytes, 0) / used.length;
  return used
    .filter(({ bytes }) => bytes > mean * UNEVEN_RATIO && bytes - mean > UNEVEN_BYTES_MIN)
    .map(({ id, bytes, nodeName }) => ({
      check: "balance",
      state: "warning",
      symptom: `shard ${id} holds ${bytesText(bytes)} of data, and the mean is ${bytesText(mean)}`,
      cause: "a few keys are very large, or many keys share one hash tag",
      command: `redis-cli --memkeys   # on a node of shard ${id}`,
      on: [nodeName],
    }));
}

export type ShardLine = ReturnType<typeof shardLine>;

/** Its `members`, `problems` and `warnings` cover all shards. `clusterId`, `leader` and `term` are those of the asked node's shard. */
export interface StatusReport extends ClusterReport {
  readonly sharding?: {
    readonly shards: readonly ShardLine[];
    /** Slot counts of the running plan; both are 0 if there is none. */
    readonly plannedSlots: number;
    readonly movedSlots: number;
  };
}

/** One Raft group, and the reports of its members that responded. */
export interface GroupAnswer {
  readonly report: ClusterReport;
  readonly responses: readonly NodeReport[];
}

/** @param groups by shard ID; it has the shard of the node that sent the list */
export function shardedReport(
  list: ShardList,
  groups: ReadonlyMap<number, GroupAnswer>,
): StatusReport {
  const checks = shardChecks(list, new Map([...groups].map(([id, each]) => [id, each.responses])));
  const sorted = [...groups].toSorted(([one], [other]) => one - other);
  const collect = (state: "error" | "warning", field: "problems" | "warnings"): string[] => [
    ...checks.filter((check) => check.state === state).map(({ symptom }) => symptom),
    ...sorted.flatMap(([id, { report }]) => report[field].map((text) => `shard ${id}: ${text}`)),
  ];
  const problems = collect("error", "problems");
  const plannedSlots = list.moves.length === 0 ? 0 : list.plannedSlots;
  const shards = list.shards.map((shard) => shardLine(shard, groups.get(shard.id)));
  return {
    ...groups.get(list.shardId)!.report,
    healthy: problems.length === 0,
    members: sorted.flatMap(([, { report }]) => report.members),
    problems,
    warnings: collect("warning", "warnings"),
    sharding: { shards, plannedSlots, movedSlots: plannedSlots - movingSlots(list.moves) },
  };
}

function shardLine({ id, clusterId, slots }: ListedShard, group: GroupAnswer | undefined) {
  const leader = leaderOf(group?.responses);
  return {
    id,
    clusterId,
    state: clusterId === null ? "invited" : group?.report.healthy ? "healthy" : "not healthy",
    leader: leader?.nodeName ?? null,
    slots,
    slotCount: countSlots(slots),
    /** The number of keys on its leader, including keys in transit; null without a leader. */
    keys: leader?.keys ?? null,
    dataBytes: leader?.dataBytes ?? null,
    /** The names of its members. */
    members: group?.report.members.map(({ name }) => name) ?? [],
  };
}

/** A member's report, or the reason why there is none. */
export type MemberAnswer =
  | { readonly kind: "report"; readonly report: NodeReport }
  | { readonly kind: "silent" | "needsTls"; readonly reason: string };

export interface MemberLine {
  readonly name: string;
  readonly id: string;
  readonly role: string;
  readonly clientAddress: string;
  readonly reachable: boolean;
  readonly term: number | null;
  readonly appliedIndex: number | null;
  /** The number of entries behind the highest commit index that any member reported. */
  readonly lagEntries: number | null;
  /** Absent if it is unknown or not set. */
  readonly region?: string;
  /** For a standby node, the time since it had all committed entries. Null if no leader has reported it. */
  readonly standbyLagSeconds?: number | null;
  readonly certificates: readonly CertificateReport[];
  /** The state of encryption at rest, or null if the node does not report it. */
  readonly atRest: string | null;
  /** Why the member is unhealthy, or null. */
  readonly problem: string | null;
  /** Conditions that will become problems if they are ignored. */
  readonly warnings: readonly string[];
}

export interface ClusterReport {
  readonly healthy: boolean;
  readonly clusterId: string;
  readonly leader: string | null;
  readonly term: number;
  readonly members: readonly MemberLine[];
  /** Empty if the cluster is healthy. */
  readonly problems: readonly string[];
  /** Warnings do not make the cluster unhealthy. */
  readonly warnings: readonly string[];
}

/** A status is a single sample, so a smaller lag may be momentary and is no problem. */
export const LAG_ENTRIES_MAX = 10_000;

/** `seen` is the report of the node that was contacted first. Its member list is authoritative. */
export function clusterReport(
  seen: Group,
  answers: ReadonlyMap<string, MemberAnswer>,
): ClusterReport {
  const reports = [...answers.values()].flatMap((answer) =>
    answer.kind === "report" ? [answer.report] : [],
  );
  const ownReports = reports.filter((report) => report.clusterId === seen.clusterId);
  const furthest = Math.max(seen.commitIndex, ...ownReports.map((report) => report.commitIndex));
  const leader = leaderOf(ownReports);
  // The word of its followers stands in for a leader that cannot be queried without TLS.
  const hiddenLeader = seen.members.find(
    ({ id }) =>
      answers.get(id)?.kind === "needsTls" && ownReports.some(({ leaderId }) => leaderId === id),
  );
  const leaderName = leader?.nodeName ?? hiddenLeader?.name ?? null;
  const rejoining = ownReports.flatMap((report) => report.rejoining);
  const cluster = { clusterId: seen.clusterId, furthest, leaderName, rejoining };
  const members = seen.members.map((member) =>
    withRegion(
      memberLine(member, answers.get(member.id), cluster),
      leader?.members.find(({ id }) => id === member.id) ?? member,
    ),
  );
  const problems = [
    ...(leaderName === null ? ["no leader: writes are rejected"] : []),
    ...members.flatMap((member) =>
      member.problem === null ? [] : [`${member.name}: ${member.problem}`],
    ),
  ];
  return {
    healthy: problems.length === 0,
    clusterId: seen.clusterId,
    leader: leaderName,
    term: Math.max(seen.term, ...ownReports.map((report) => report.term)),
    members,
    problems,
    warnings: [
      ...members.flatMap(({ name, warnings }) => warnings.map((text) => `${name}: ${text}`)),
      ...silenceWarnings(members, ownReports),
      ...atRestWarnings(members),
    ],
  };
}

/** Warns of a member that replies here but not to its peers. It stalls at times, or a link between them is down. */
function silenceWarnings(members: readonly MemberLine[], reports: readonly NodeReport[]): string[] {
  return members.flatMap(({ id, name, reachable }) => {
    const missing = reports.filter((report) => {
      const health = report.members.find((member) => member.id === id)?.health;
      return health === "suspected" || health === "failed";
    });
    if (!reachable || missing.length === 0) return [];
    return [`${name}: does not respond to ${missing.map(({ nodeName }) => nodeName).join(", ")}`];
  });
}

/** One unencrypted member defeats the encryption of all others. */
function atRestWarnings(members: readonly MemberLine[]): string[] {
  const plain = members.filter((member) => member.atRest === "plain");
  const others = members.some((member) => member.atRest !== null && member.atRest !== "plain");
  if (!others) return [];
  return plain.map(({ name }) => `${name}: stores its data unencrypted, unlike other nodes`);
}

function memberLine(
  member: MemberReport,
  answer: MemberAnswer | undefined,
  cluster: {
    readonly clusterId: string;
    readonly furthest: number;
    readonly leaderName: string | null;
    readonly rejoining: readonly string[];
  },
): MemberLine {
  const base = { name: member.name, id: member.id, clientAddress: member.clientAddress };
  const silent = {
    role: member.learner ? "learner" : "?",
    reachable: false,
    term: null,
    appliedIndex: null,
    lagEntries: null,
    certificates: [],
    atRest: null,
    warnings: [],
  };
  if (cluster.rejoining.includes(member.name)) {
    const problem = "runs with a new node ID and waits to be added again; see `ferrite doctor`";
    return { ...base, ...silent, problem };
  }
  if (answer?.kind === "needsTls" && isLinked(member)) {
    const follower = member.learner ? "learner" : "follower";
    const role = member.name === cluster.leaderName ? "leader" : follower;
    const warnings = [`is connected, but was not queried, because ${answer.reason}`];
    return { ...base, ...silent, role, problem: null, warnings };
  }
  if (answer?.kind !== "report") {
    const reason = answer?.reason ?? "was not queried";
    return { ...base, ...silent, problem: [reason, ...peerObservations(member)].join("; ") };
  }
  const { report } = answer;
  if (report.clusterId !== cluster.clusterId || report.nodeId !== member.id) {
    return { ...base, ...silent, problem: "a different node responds at its address" };
  }
  const lagEntries = Math.max(0, cluster.furthest - report.appliedIndex);
  return {
    ...base,
    role: report.role,
    reachable: true,
    term: report.term,
    appliedIndex: report.appliedIndex,
    lagEntries,
    certificates: report.certificates,
    atRest: report.atRest,
    problem: problemOf(report, lagEntries),
    warnings: [
      ...certificateWarnings(report.certificates),
      ...(report.gossipProblem === null ? [] : [`gossip is not running: ${report.gossipProblem}`]),
    ],
  };
}

/** The leader knows a standby's lag even if the standby does not reply here. */
function withRegion(line: MemberLine, { region, isStandby, standbyLag }: MemberReport): MemberLine {
  return {
    ...line,
    ...(region === null ? {} : { region }),
    ...(isStandby && {
      lagEntries: standbyLag?.entries ?? line.lagEntries,
      standbyLagSeconds: standbyLag && standbyLag.ms / 1000,
    }),
  };
}

/** What the other members know about a member that does not reply here. */
function peerObservations({ hasLeft, suspectedBy }: MemberReport): readonly string[] {
  if (hasLeft) return ["it announced that it is shutting down"];
  return suspectedBy.length === 0 ? [] : [`does not respond to ${suspectedBy.join(", ")} either`];
}

function problemOf(report: NodeReport, lagEntries: number): string | null {
  if (report.leaderId === null) return "has no leader";
  if (report.shardProblem !== null) return report.shardProblem;
  if (report.writeRefusal !== null) return `rejects writes: ${report.writeRefusal}`;
  if (report.memoryRefusal !== null)
    return `rejects writes that need memory (see \`ferrite doctor\`): ${report.memoryRefusal}`;
  if (lagEntries > LAG_ENTRIES_MAX) return `${lagEntries} entries behind`;
  return certificateProblem(report.certificates);
}
