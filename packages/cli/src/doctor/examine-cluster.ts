/** Queries all members of a running cluster, and combines their own checks with the checks between them. */
import { join, resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { error, good, uncoveredAddress, unknown, type CheckResult } from "@ferrite/node/checkup";
import { isThere } from "@ferrite/node/text-files";
import { formatHostPort, isLoopbackAddress } from "@ferrite/node/config";
import {
  resolveFlags,
  readTls,
  TLS_PORT_DEFAULT,
  type ConnectionFlags,
} from "../connection/connection-options.ts";
import {
  ConnectionClosed,
  isTlsProblem,
  NeedsTls,
  ReplyTimeout,
} from "../connection/node-session.ts";
import { NotServing, withSession, wasPasswordTyped } from "../connection/operator-login.ts";
import {
  shardsOf,
  readShardList,
  type FoundShard,
  type ShardList,
} from "../connection/shard-discovery.ts";
import { DATA_DIRECTORY_DEFAULT } from "../dev/plan.ts";
import { CliError, nullOnFailure } from "../errors.ts";
import { readPlan, archiverOf, type ClusterPlan } from "../init/cluster-plan.ts";
import { askNode, shardsNeedTls } from "../status/ask-cluster.ts";
import {
  askMembers,
  membersOf,
  readStatus,
  type Member,
  type NodeReport,
} from "../status/node-report.ts";
import { shardChecks } from "../status/cluster-report.ts";
import { shellWord } from "../terminal/typed-command.ts";
import type { World } from "../world.ts";
import { clusterChecks, joinCheck, rejoinCheck, safeModeCheck } from "./cluster-checks.ts";
import { of, type Finding } from "./diagnosis.ts";
import { answerOf, examineNode, type ExaminedMember } from "./examined-node.ts";
import { controlPath } from "../dev/control-socket.ts";
import { PEER_AUTHORITY, SECRETS } from "../init/folder-layout.ts";

/** In the folder of `ferrite init`: its plan, and the options that every command fills in by itself. */
export interface ClusterFolder extends Pick<ClusterPlan, "machines" | "backups"> {
  readonly filledIn: readonly string[];
}

export interface ExaminedGroup {
  readonly world: World;
  readonly folder: ClusterFolder | null;
  /** These flags reach one of the members, so that the suggested commands act on this group. */
  readonly flags: ConnectionFlags;
  readonly members: readonly Pick<Member, "name" | "flags">[];
}

/** The `ferrite` commands that connect to a cluster. The others work on local files. */
const ASKS_CLUSTER = /^ferrite (?:status|member|shard|user|doctor --security)\b/;
const REDIS_CLI = /^redis-cli/;
/** One command changes these settings on all nodes. */
const CLUSTER_WIDE = / config set (?:maxdisk|default-read-consistency|acl-new-commands) /;
/** These commands create files for a node wherever the CA is. */
const NEEDS_AUTHORITY = /^ferrite (?:certs (?:init|node|crl)|backup)\b/;
/** Standard input or a pipe, which cannot be read a second time. */
const READ_ONCE = /^(?:-$|\/dev\/(?:stdin$|fd\/)|\/proc\/self\/)/;
const LOGIN_OPTIONS = {
  user: "--user",
  loginPasswordFile: "--login-password-file",
  cacert: "--cacert",
  cert: "--cert",
  key: "--key",
  keyPassphraseFile: "--key-passphrase-file",
} as const;

/**
 * Completes suggested commands with the operator's way to connect and log in, so that they work as printed. Returns the finding with
 * a command that reaches the nodes that it is meant for.
 */
export function withWorkingCommand({ on, ...finding }: Finding, group: ExaminedGroup): Finding {
  if (finding.state === "manual" && finding.check === "backups")
    return { ...finding, command: verifyCommand(finding, group) };
  if (finding.state === "manual" && finding.check === "drills")
    return { ...finding, command: drillCommand(group) };
  if (finding.command === null) return finding;
  const line = group.folder === null ? finding.command : inFolder(finding, finding.command);
  const [command = "", ...notes] = line.split("   # ");
  const names = CLUSTER_WIDE.test(command) ? [] : (on ?? [finding.node]);
  const nodes = group.members.filter(({ name }) => names.includes(name)).map(({ flags }) => flags);
  const parts = command.split(" && ").flatMap((part) => {
    if (REDIS_CLI.test(part)) {
      return (nodes.length === 0 ? [group.flags] : nodes).map((flags) =>
        part.replace(REDIS_CLI, () => redisCli(group.world, flags)),
      );
    }
    if (ASKS_CLUSTER.test(part)) return [part, ...ferriteOptions(group)].join(" ");
    // The operator fills in the host.
    if (part.startsWith("ferrite doctor --host "))
      return [part, ...loginOptions(group.flags, group.folder?.filledIn)].join(" ");
    return part;
  });
  const isForHost =
    line === finding.command &&
    finding.node !== null &&
    nodes.some((flags) => !isLoopbackAddress(formatHostPort(resolveFlags(flags)))) &&
    ![REDIS_CLI, ASKS_CLUSTER, NEEDS_AUTHORITY].some((pattern) => pattern.test(command));
  const note = [...(isForHost ? ["on the node's host"] : []), ...notes].join("; ");
  return { ...finding, command: parts.join(" && ") + (note === "" ? "" : `   # ${note}`) };
}

/** Only the folder of `ferrite init` tells where the backups are. */
function verifyCommand({ node }: Finding, { folder }: ExaminedGroup): string | null {
  const region = folder?.machines.find(({ name }) => name === node)?.region;
  if (folder === null || region === undefined) return null;
  const verify = `ferrite backup verify ${shellWord(`${folder.backups}/${region}/`)} --key-file`;
  if (folder.backups.startsWith("s3://"))
    return `${verify} ${SECRETS}/backup.key   # with the AWS variables of backup.env`;
  const archiver = archiverOf(folder, region);
  return archiver ? `${verify} /etc/ferrite/backup.key   # as root on ${archiver.name}` : null;
}

/** A drill works only on the development cluster of this folder, and connects to it by itself. */
function drillCommand({ world, flags }: ExaminedGroup): string | null {
  const absolute = (path: string): string => resolve(world.workingDirectory, path);
  const isRunning = isThere(absolute(controlPath(world, absolute(DATA_DIRECTORY_DEFAULT))));
  if (!isRunning || !isLoopbackAddress(formatHostPort(resolveFlags(flags)))) return null;
  const login = namedOptions(flags, ["cacert", "cert", "key", "keyPassphraseFile"]);
  return ["ferrite drill rotate-certs", ...login].join(" ");
}

/** The folder has the CAs and every machine's certificates, and `install.sh` puts them on the machine. */
function inFolder({ check, node }: Finding, line: string): string {
  const install = "&& ferrite init   # then copy the node's folder to it and run install.sh";
  if (node !== null && line.startsWith("ferrite certs renew ")) {
    const authority = check === "certificate-peers" ? ` --out ${PEER_AUTHORITY}` : "";
    return `ferrite certs renew ${shellWord(node)}${authority} ${install}`;
  }
  if (check === "certificate-address") return `${line.split("   # ")[0]} ${install}`;
  return line.replace("--config FILE", "--config /etc/ferrite/ferrite.conf");
}

/** The connection options as they were given, without the defaults. */
function ferriteOptions({ flags, folder }: ExaminedGroup): string[] {
  const { host, port, unixsocket, sni } = flags;
  const machine = folder?.machines.find(({ address }) => address === host);
  const serverName = sni === undefined ? [] : ["--sni", sni];
  if (machine !== undefined) {
    const otherPort =
      (port ?? TLS_PORT_DEFAULT) === TLS_PORT_DEFAULT ? [] : ["--port", String(port)];
    const where = ["--host", machine.name, ...otherPort, ...serverName].map(shellWord);
    return [...where, ...loginOptions(flags, folder?.filledIn)];
  }
  const where = [
    ...(host === "127.0.0.1" ? [] : ["--host", host]),
    ...(port === undefined ? [] : ["--port", String(port)]),
    ...(unixsocket === undefined ? [] : ["--unixsocket", unixsocket]),
    ...serverName,
  ];
  return [...where.map(shellWord), ...loginOptions(flags)];
}

function namedOptions(flags: ConnectionFlags, omitted: readonly string[]): string[] {
  return Object.entries(LOGIN_OPTIONS).flatMap(([name, option]) => {
    const value = flags[name as keyof typeof LOGIN_OPTIONS];
    const isOmitted = value === undefined || READ_ONCE.test(value) || omitted.includes(name);
    return isOmitted ? [] : [option, shellWord(value)];
  });
}

function loginOptions(flags: ConnectionFlags, filledIn: readonly string[] = []): string[] {
  const named = namedOptions(flags, filledIn);
  if (flags.insecure === true) return [...named, "--insecure"];
  return flags.tls === true && flags.cacert === undefined ? [...named, "--tls"] : named;
}

/** `redis-cli` with the equivalent options. It gets the password from where this run got it, or asks for it. */
function redisCli(world: World, flags: ConnectionFlags): string {
  const { host, port, unixsocket, tls, insecure, loginPasswordFile, ...more } = resolveFlags(flags);
  const { cacert, cert, key, sni, user } = more;
  const words = [
    "redis-cli",
    ...(unixsocket === undefined ? ["-h", host, "-p", String(port)] : ["-s", unixsocket]),
    ...(tls ? ["--tls"] : []),
    ...(insecure === true ? ["--insecure"] : []),
    ...Object.entries({ cacert, cert, key, sni, user }).flatMap(([name, value]) =>
      value === undefined ? [] : [`--${name}`, value],
    ),
  ];
  const command = words.map(shellWord).join(" ");
  if (loginPasswordFile !== undefined) {
    return READ_ONCE.test(loginPasswordFile)
      ? `${command} --askpass`
      : `REDISCLI_AUTH=$(cat ${shellWord(loginPasswordFile)}) ${command}`;
  }
  if ((world.environment["FERRITE_PASSWORD"] ?? "") !== "")
    return `REDISCLI_AUTH=$FERRITE_PASSWORD ${command}`;
  return wasPasswordTyped(world) ? `${command} --askpass` : command;
}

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
    const status = failure.cause instanceof NotServing ? await askWithoutLogin(world, flags) : null;
    const rejoin = status && rejoinCheck([status]);
    if (rejoin !== null) return typed(of(null, [rejoin]), contacted);
    const shardProblem = status?.shardProblem ?? null;
    if (shardProblem !== null) return typed(of(null, [joinCheck(shardProblem)]), contacted);
    return typed(of(null, [unreachable(world, flags, failure)]), contacted);
  }
  const { seen, list } = first;
  const own = { members: membersOf(seen, flags), flags, scope, folder, contacted: [seen] };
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
async function askWithoutLogin(world: World, given: ConnectionFlags): Promise<NodeReport | null> {
  const flags = resolveFlags(given);
  const { host, port, unixsocket, timeout: timeoutMs } = flags;
  const address = unixsocket === undefined ? { host, port } : { path: unixsocket };
  const tls = await readTls(world, flags);
  const login = { user: null, password: null, tls, timeoutMs };
  // If this fails too, the caller reports the failure of the login.
  return await askNode(address, login).catch(nullOnFailure());
}

interface FoundGroup {
  readonly members: readonly Member[];
  /** The report of the node that was contacted first, if it belongs to this group. */
  readonly contacted?: readonly NodeReport[];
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
  const { members, flags, scope, folder, contacted } = group;
  const examineAll = (): Promise<readonly ExaminedMember[]> =>
    Promise.all(members.map((member) => examine(world, member, scope)));
  let examined = await examineAll();
  const isUnknown = examined.every(({ answer }) => typeof answer === "string");
  if (isUnknown && contacted === undefined && examined.some(({ needsTls }) => needsTls === true))
    throw shardsNeedTls();
  if (scope === "health" && clusterChecks(examined).some(mayBeTransient)) {
    await pause(RECHECK_DELAY_MS);
    examined = await examineAll();
  }
  const ofNodes = examined.flatMap(({ name, answer }) => {
    const checkup = typeof answer === "string" ? answer : answer.checkup;
    return of(name, typeof checkup === "string" ? [unknown("node", checkup)] : checkup);
  });
  const found =
    scope === "security" ? ofNodes : [...of(null, clusterChecks(examined, contacted)), ...ofNodes];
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
    return {
      ...known,
      answer: failure.message,
      ownProblem: ownProblem(member, failure),
      isStuck,
      needsTls: failure.cause instanceof NeedsTls,
    };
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
  if (failure.cause instanceof NeedsTls) {
    return error("answer", {
      symptom: `${name} is running, but was not checked`,
      cause: `it announces its TLS port, ${where}, and this command connected without TLS`,
      command: `ferrite doctor --host ${shellWord(host)} --port ${port} --cacert CA_FILE   # with --cert and --key if the nodes require a client certificate`,
    });
  }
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

function unreachable(world: World, flags: ConnectionFlags, failure: CliError): CheckResult {
  const { host, port, unixsocket } = resolveFlags(flags);
  // Without connection options, this folder's development cluster is meant.
  const isOwnCluster =
    flags.port === undefined &&
    unixsocket === undefined &&
    host === "127.0.0.1" &&
    isThere(join(world.workingDirectory, DATA_DIRECTORY_DEFAULT, "node1.conf"));
  const where = unixsocket ?? formatHostPort({ host, port });
  if (failure.cause instanceof ReplyTimeout) return silent(where, failure.message);
  if (failure.cause instanceof NotServing) return notServing(failure.message);
  return error("answer", {
    symptom: failure.message,
    cause: connectionCause(where, failure),
    command: isOwnCluster
      ? "ferrite dev   # starts the cluster of this folder"
      : "ferrite doctor --config FILE   # on the node's host, with its configuration file",
  });
}

function connectionCause(where: string, { cause }: CliError): string {
  const { code = "" } = (cause ?? {}) as { readonly code?: string };
  if (code === "ENOTFOUND" || code === "EAI_AGAIN") return "the host name cannot be resolved";
  const wasAccepted =
    cause instanceof ConnectionClosed ||
    ["ECONNRESET", "ERR_TLS_CERT_ALTNAME_INVALID"].includes(code) ||
    isTlsProblem(code);
  return wasAccepted
    ? `a process listens at ${where}, but the connection fails, usually because the TLS options do not match that port`
    : `no node is listening at ${where}, or the network blocks the connection`;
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
      "HTTP port and its log show what is missing. If another member serves, ask it with --host",
    command:
      "ferrite doctor --config FILE   # on the node's host: it needs no login, and says whether " +
      "members have lost their disks; otherwise start the nodes that are down",
  });
}
