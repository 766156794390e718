/** Queries the status of one node, and then of every member that it names, in every shard. */
import { type HostPort, formatHostPort } from "@ferrite/node/config";
import {
  mayAnnounceTls,
  memberAddress,
  type TlsSettings,
} from "../connection/connection-options.ts";
import { decodeShardList, type ShardList } from "../connection/shard-discovery.ts";
import { badArgument, CliError, nullOnFailure, expected } from "../errors.ts";
import { linkProblemIn, isOver, progressLine, type MembershipReport } from "./member-report.ts";
import type { World } from "../world.ts";
import {
  clusterReport,
  shardedReport,
  leaderOf,
  type MemberAnswer,
  type GroupAnswer,
  type StatusReport,
} from "./cluster-report.ts";
import {
  groupOfShard,
  ownAddress,
  decodeStatus,
  type Group,
  type MemberReport,
  type NodeReport,
} from "./node-report.ts";
import { NeedsTls, NodeSession, type NodeAddress } from "../connection/node-session.ts";
import { RespError, type RespValue } from "../connection/resp-value.ts";

export interface AskOptions {
  /** Null is the default user. */
  readonly user: string | null;
  readonly password: string | null;
  readonly tls: TlsSettings | null;
  readonly timeoutMs: number;
}

const REPLY_BYTES_MAX: number = 1024 * 1024;

/** Throws CliError "unreachable" with the reason if no status arrives in time. */
export async function askNode(address: NodeAddress, options: AskOptions): Promise<NodeReport> {
  const { reply, where } = await askOnce(address, options, ["FERRITE.STATUS"]);
  const report = decodeStatus(reply);
  if (report !== null) return report;
  throw new CliError(
    "unreachable",
    `${where}: the FERRITE.STATUS reply has a format that this version does not support`,
  );
}

async function askOnce(
  address: NodeAddress,
  { user, password, tls, timeoutMs }: AskOptions,
  request: readonly string[],
): Promise<{ readonly reply: RespValue; readonly where: string }> {
  using session = new NodeSession(address, { tls, timeoutMs, answerBytesMax: REPLY_BYTES_MAX });
  const login = [...(user === null ? [] : [user]), ...(password === null ? [] : [password])];
  const commands = password === null ? [] : [["AUTH", ...login]];
  const replies = await session.ask([...commands, request]);
  const refusal = replies.find((reply) => reply instanceof RespError);
  if (refusal === undefined) return { reply: replies.at(-1) ?? null, where: session.where };
  const code = refusal.text.startsWith("NOAUTH") ? "passwordNeeded" : "unreachable";
  throw new CliError(code, `${session.where}: ${explain(refusal.text)}`);
}

function explain(errorText: string): string {
  if (errorText.startsWith("NOAUTH"))
    return "a password is needed: supply it in FERRITE_PASSWORD or with --login-password-file";
  if (errorText.startsWith("WRONGPASS")) return "the password is wrong";
  if (/^ERR unknown command/i.test(errorText)) return "this is not a Ferrite node";
  return errorText;
}

export interface AskedNode {
  readonly address: HostPort;
  /** The member's name, which its certificate may cover instead of the host. */
  readonly memberName?: string;
  readonly login: AskOptions;
}

export interface ClusterAnswer {
  readonly report: StatusReport;
  /** The nodes that the next query may start from. The first is the one that replied this time. */
  readonly nodes: readonly AskedNode[];
}

/** @throws CliError if the node does not reply */
export async function askCluster(world: World, asked: AskedNode): Promise<ClusterAnswer> {
  const { address, memberName } = asked;
  const named = { ...address, memberName };
  const { report: seen, options } = await askFirstNode(world, named, asked.login);
  const isTls = options.tls !== null;
  const first = { port: address.port, tls: isTls, announced: ownAddress(seen) };
  // `--sni` applies only to the node that was contacted first.
  const tls = options.tls === null ? null : { ...options.tls, serverName: null };
  const login = { ...options, tls };
  const nodes: AskedNode[] = [{ ...asked, login: options }];
  const answers = new Map<string, MemberAnswer>([[seen.nodeId, { kind: "report", report: seen }]]);
  const ask = async (member: MemberReport): Promise<void> => {
    if (answers.has(member.id)) return;
    const place = memberAddress(member.clientAddress, first);
    const answer = await askMember(member, place, login);
    answers.set(member.id, answer);
    const isUsable =
      place !== null && (isTls || !mayAnnounceTls(member) || answer.kind === "report");
    if (isUsable) nodes.push({ address: place, memberName: member.name, login });
  };
  const responsesOf = ({ members, clusterId }: Group) =>
    members.flatMap(({ id }) => {
      const answer = answers.get(id);
      const isOwn = answer?.kind === "report" && answer.report.clusterId === clusterId;
      return isOwn ? [answer.report] : [];
    });
  const askGroup = async (listed: Group): Promise<GroupAnswer> => {
    await Promise.all(listed.members.map(ask));
    // A shard knows its members better than the slot map does.
    const group = listed === seen ? seen : (responsesOf(listed).at(0) ?? listed);
    await Promise.all(group.members.map(ask));
    const [report, responses] = [clusterReport(group, answers), responsesOf(group)];
    const isHidden = group.members.some(({ id }) => answers.get(id)?.kind === "needsTls");
    if (isHidden && responses.length === 0) throw shardsNeedTls();
    const changes = changeWarnings(leaderOf(responses)?.unfinishedChange);
    return { report: { ...report, warnings: [...report.warnings, ...changes] }, responses };
  };
  const listed =
    seen.shardId === null ? null : await askOnce(named, options, ["FERRITE.SHARD", "LIST"]);
  const list = listed && decodeShardList(listed.reply);
  if (list === null) return { report: (await askGroup(seen)).report, nodes };
  const groups = await Promise.all(
    [...groupsOf(list, seen)].map(async ([id, group]) => [id, await askGroup(group)] as const),
  );
  return { report: shardedReport(list, new Map(groups)), nodes };
}

/** No member of another shard could be queried, so nothing is known about its health. */
export function shardsNeedTls(): CliError {
  return badArgument(
    "the other shards can be checked only with TLS: run the command with --cacert and a node's tls-port",
  );
}

/** Reports an unfinished membership change, which blocks all others. A node that waits to be added is not a member yet. */
function changeWarnings(report: MembershipReport | null | undefined): string[] {
  if (!report?.change || isOver(report.change)) return [];
  const problem = linkProblemIn([report], report.change.newcomer ?? report.change.name);
  const progress = progressLine(report, report.change) + (problem === null ? "" : ` (${problem})`);
  return [`${progress}; \`ferrite member cancel\` cancels this change`];
}

function groupsOf(list: ShardList, own: Group): Map<number, Group> {
  const joined = list.shards.filter(({ clusterId }) => clusterId !== null);
  return new Map(joined.map((shard) => [shard.id, groupOfShard(shard)])).set(list.shardId, own);
}

async function askMember(
  member: MemberReport,
  address: HostPort | null,
  options: AskOptions,
): Promise<MemberAnswer> {
  if (address === null) return { kind: "silent", reason: "its address is not known" };
  const named = { ...address, memberName: member.name, mayNeedTls: mayAnnounceTls(member) };
  const report = await askNode(named, options).catch(expected);
  if (!(report instanceof CliError)) return { kind: "report", report };
  const kind = report.cause instanceof NeedsTls ? "needsTls" : "silent";
  return { kind, reason: report.message.slice(report.message.indexOf(": ") + 2) };
}

/**
 * Queries the named node, and prompts for a password if it needs one. The returned options also work for the other
 * members. @throws CliError
 */
async function askFirstNode(
  world: World,
  address: HostPort,
  options: AskOptions,
): Promise<{ readonly report: NodeReport; readonly options: AskOptions }> {
  const isPasswordMissing = options.user !== null && options.password === null;
  const ask = (): Promise<NodeReport | null> =>
    world.input.isTerminal
      ? askNode(address, options).catch(nullOnFailure("passwordNeeded"))
      : askNode(address, options);
  const seen = isPasswordMissing ? null : await ask();
  if (seen !== null) return { report: seen, options };
  const who = options.user ?? "default";
  const prompt = `Password of ${who} on ${formatHostPort(address)}: `;
  const complete = { ...options, password: await world.input.readHidden(prompt) };
  return { report: await askNode(address, complete), options: complete };
}
