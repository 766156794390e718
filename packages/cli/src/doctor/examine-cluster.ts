/** Queries all members of a running cluster, and combines their own checks with the checks between them. */
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { error, good, uncoveredAddress, unknown, type CheckResult } from "@ferrite/node/checkup";
import { isThere } from "@ferrite/node/text-files";
import { formatHostPort, isLoopbackAddress } from "@ferrite/node/config";
import { resolveFlags, type ConnectionFlags } from "../connection/connection-options.ts";
import { isTlsProblem } from "../connection/connection-problem.ts";
import { ReplyTimeout } from "../connection/node-session.ts";
import { NotServing, withSession } from "../connection/operator-login.ts";
import {
  shardsOf,
  readShardList,
  type FoundShard,
  type ShardList,
} from "../connection/shard-discovery.ts";
import { readTls } from "../connection/tls-options.ts";
import { DATA_DIRECTORY_DEFAULT } from "../dev/plan.ts";
import { CliError, nullOnFailure } from "../errors.ts";
import { readPlan } from "../init/cluster-plan.ts";
import { askNode } from "../status/ask-cluster.ts";
import { askMembers, membersOf, readStatus, type Member } from "../status/members.ts";
import type { NodeReport } from "../status/node-report.ts";
import { shardChecks } from "../status/shard-checks.ts";
import { shellWord } from "../terminal/typed-command.ts";
import type { World } from "../world.ts";
import { clusterChecks, joinCheck, safeModeCheck } from "./cluster-checks.ts";
import { of, type Finding } from "./diagnosis.ts";
import { answerOf, examineNode, type ExaminedMember } from "./examined-node.ts";
import {
  withWorkingCommand,
  type ClusterFolder,
  type ExaminedGroup,
} from "./suggested-commands.ts";

/** Longer than an election takes. */
const RECHECK_DELAY_MS = 1500;

type Scope = "health" | "security";

/**
 * @param filledIn the options that were taken from the current folder
 * @throws CliError if the login is refused or an argument is invalid
 */
export async function examineCluster(
  world: World,
  flags: ConnectionFlags,
  { scope, filledIn }: { readonly scope: Scope; readonly filledIn: readonly string[] },
): Promise<readonly Finding[]> {
  // Only the folder of `ferrite init` provides the host.
  const folder = filledIn.includes("host")
    ? { ...(await readPlan(world.workingDirectory)), filledIn }
    : null;
  const contacted = { world, folder, flags, members: [] };
  let first: { readonly seen: NodeReport; readonly list: ShardList | null };
  try {
    first = await withSession(world, flags, async (session) => {
      const seen = await readStatus(session);
      return { seen, list: seen.shardId === null ? null : await readShardList(session) };
    });
  } catch (failure) {
    if (!(failure instanceof CliError)) throw failure;
    const safeMode = safeModeCheck(failure.message);
    if (safeMode !== null) return typed(of(null, [safeMode]), contacted);
    if (failure.code !== "unreachable") throw failure;
    const shardProblem =
      failure.cause instanceof NotServing ? await askShardProblem(world, flags) : null;
    if (shardProblem !== null) return typed(of(null, [joinCheck(shardProblem)]), contacted);
    return typed([unreachable(world, flags, failure)], contacted);
  }
  const { seen, list } = first;
  const own = { members: membersOf(seen, flags), flags, scope, folder };
  if (list === null) return (await examineGroup(world, own)).findings;
  const others = shardsOf(list, seen.nodeId, flags).filter(
    ({ id, clusterId }) => id !== list.shardId && clusterId !== null,
  );
  const groups = await Promise.all([
    examineGroup(world, own).then((group) => ({ id: list.shardId, ...group })),
    ...others.map(async (shard) => ({
      id: shard.id,
      ...(await examineGroup(world, { ...(await findGroup(world, shard, list)), scope, folder })),
    })),
  ]);
  const ofShards = groups
    .toSorted((one, other) => one.id - other.id)
    .flatMap(({ id, findings }) =>
      findings.map((finding) => ({ ...finding, node: finding.node ?? `shard ${id}`, shard: id })),
    );
  if (scope === "security") return ofShards;
  const between = shardChecks(list, new Map(groups.map(({ id, reports }) => [id, reports])));
  const well = good("shards", `all slots are served, evenly, by ${list.shards.length} shards`);
  const members = shardsOf(list, seen.nodeId, flags).flatMap(({ nodes }) => nodes);
  const found = of(null, between.length > 0 ? between : [well]);
  return [...typed(found, { ...contacted, members }), ...ofShards];
}

/** A node that cannot check logins yet serves FERRITE.STATUS without one. */
async function askShardProblem(world: World, given: ConnectionFlags): Promise<string | null> {
  const flags = resolveFlags(given);
  const { host, port, unixsocket, timeout: timeoutMs } = flags;
  const address = unixsocket === undefined ? { host, port } : { path: unixsocket };
  const tls = await readTls(world, flags);
  const login = { user: null, password: null, tls, timeoutMs };
  // If this fails too, the caller reports the failure of the login.
  return (await askNode(address, login).catch(nullOnFailure()))?.shardProblem ?? null;
}

interface FoundGroup {
  readonly members: readonly Member[];
  /** These flags reach one of the members, so that the suggested commands act on this group. */
  readonly flags: ConnectionFlags;
}

/** The members as the shard itself knows them, or else as the slot map has them. */
async function findGroup(world: World, shard: FoundShard, list: ShardList): Promise<FoundGroup> {
  const listed = list.shards.find(({ id }) => id === shard.id)!.members;
  const members = listed.map(({ name, id, clientAddress }): Member => {
    const { flags } = shard.nodes.find((node) => node.name === name)!;
    const clusterId = shard.clusterId ?? "";
    return { name, id, clusterId, isLearner: false, announced: clientAddress, flags };
  });
  const { results } = await askMembers(world, members, readStatus);
  const found = results.find(({ result }) => result.clusterId === shard.clusterId);
  if (found === undefined) return { members, flags: members[0].flags };
  return { members: membersOf(found.result, found.member.flags), flags: found.member.flags };
}

async function examineGroup(
  world: World,
  group: FoundGroup & { readonly scope: Scope; readonly folder: ClusterFolder | null },
): Promise<{ readonly findings: readonly Finding[]; readonly reports: readonly NodeReport[] }> {
  const { members, flags, scope, folder } = group;
  const examineAll = (): Promise<readonly ExaminedMember[]> =>
    Promise.all(members.map((member) => examine(world, member, scope)));
  let examined = await examineAll();
  if (scope === "health" && clusterChecks(examined).some(mayBeTransient)) {
    await pause(RECHECK_DELAY_MS);
    examined = await examineAll();
  }
  const ofNodes = examined.flatMap(({ name, answer }) => {
    const checkup = typeof answer === "string" ? answer : answer.checkup;
    return of(name, typeof checkup === "string" ? [unknown("node", checkup)] : checkup);
  });
  const found = scope === "security" ? ofNodes : [...of(null, clusterChecks(examined)), ...ofNodes];
  const reports = examined.flatMap(({ answer }) =>
    typeof answer === "string" ? [] : [answer.status],
  );
  return { findings: typed(found, { world, folder, flags, members }), reports };
}

function typed(findings: readonly Finding[], group: ExaminedGroup): readonly Finding[] {
  return findings.map((finding) => withWorkingCommand(finding, group));
}

/** Whether an error may be transient, as during an election or a reconnect. */
function mayBeTransient({ check, state }: CheckResult): boolean {
  return state === "error" && (check === "leader" || check === "links" || check === "shard-join");
}

async function examine(world: World, member: Member, scope: Scope): Promise<ExaminedMember> {
  const { name, flags, isLearner, isStandby = false } = member;
  const known = { name, isLearner, isStandby, startCommand: startCommand(world, name) };
  try {
    const answer = await withSession(world, flags, (session) => examineNode(session, scope));
    return { ...known, answer: answerOf(member, answer) };
  } catch (failure) {
    if (!(failure instanceof CliError)) throw failure;
    const isStuck = failure.cause instanceof ReplyTimeout;
    return { ...known, answer: failure.message, ownProblem: ownProblem(member, failure), isStuck };
  }
}

/** The finding for a failure which shows that the member's process is running, or null. */
function ownProblem({ name, flags }: Member, failure: CliError): CheckResult | null {
  const { host, port } = resolveFlags(flags);
  const where = formatHostPort({ host, port });
  const named = `${name} does not respond: ${failure.message}`;
  const { code = "", cert } = (failure.cause ?? {}) as {
    readonly code?: string;
    readonly cert?: { readonly subjectaltname?: string };
  };
  if (failure.cause instanceof ReplyTimeout) return silent(where, named);
  if (failure.cause instanceof NotServing) {
    const command = `journalctl -u ferrite -n 20   # on the host of ${name}; or read its log elsewhere`;
    return { ...notServing(named), command };
  }
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID" && !isLoopbackAddress(where))
    return uncoveredAddress(name, host, cert?.subjectaltname);
  if (failure.code !== "refused" && !isTlsProblem(code)) return null;
  return error("answer", {
    symptom: named,
    cause: `a process listens at ${where}, but the TLS handshake or the login fails`,
    command: `ferrite doctor --config FILE   # on the host of ${name}, with its configuration file`,
  });
}

/** A node of this folder's development cluster is started by hand; any other is assumed to be a systemd service. */
function startCommand(world: World, name: string): string {
  const file = join(DATA_DIRECTORY_DEFAULT, `${name}.conf`);
  return isThere(join(world.workingDirectory, file))
    ? `ferrite start --config ${shellWord(file)}`
    : `systemctl start ferrite   # on the host of ${name}; if it fails, run ferrite doctor ` +
        "--config FILE there";
}

function unreachable(world: World, flags: ConnectionFlags, failure: CliError): Finding {
  const { host, port, unixsocket } = resolveFlags(flags);
  // Without connection options, this folder's development cluster is meant.
  const isOwnCluster =
    flags.port === undefined &&
    unixsocket === undefined &&
    host === "127.0.0.1" &&
    isThere(join(world.workingDirectory, DATA_DIRECTORY_DEFAULT, "node1.conf"));
  const where = unixsocket ?? formatHostPort({ host, port });
  if (failure.cause instanceof ReplyTimeout)
    return { node: null, ...silent(where, failure.message) };
  if (failure.cause instanceof NotServing) return { node: null, ...notServing(failure.message) };
  return {
    node: null,
    ...error("answer", {
      symptom: failure.message,
      cause: `no node is listening at ${where}, or the network blocks the connection`,
      command: isOwnCluster
        ? "ferrite dev   # starts the cluster of this folder"
        : "ferrite doctor --config FILE   # on the node's host, with its configuration file",
    }),
  };
}

function silent(where: string, symptom: string): CheckResult {
  return error("answer", {
    symptom,
    cause:
      `${where} accepts connections but does not reply: the process is paused, or stuck in a ` +
      "long-running command (see docs/operating/troubleshooting.md)",
    command: "top   # on the node's host: a stuck node uses a full CPU core",
  });
}

function notServing(symptom: string): CheckResult {
  return error("answer", {
    symptom,
    cause:
      "the node cannot authenticate clients until it has loaded its data and caught up with a " +
      "quorum, and in a further shard, until the first shard has admitted it; /readyz on its " +
      "HTTP port and its log show what is missing",
    command:
      "ferrite doctor --host OTHER   # another member; if none responds, start the nodes that " +
      "are down",
  });
}
