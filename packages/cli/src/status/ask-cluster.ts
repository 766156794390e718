/** Queries the status of one node, and then of every member that it names, in every shard. */
import { type HostPort, formatHostPort } from "@ferrite/node/config";
import { memberAddress } from "../connection/member-address.ts";
import type { NodeAddress } from "../connection/node-socket.ts";
import type { ShardList } from "../connection/shard-list.ts";
import { CliError } from "../errors.ts";
import { linkProblemIn } from "./member-report.ts";
import { isOver, progressLine } from "./change-progress.ts";
import type { World } from "../world.ts";
import { askMembership, askNode, askShardList, type AskOptions } from "./ask-node.ts";
import { clusterReport, type MemberAnswer } from "./cluster-report.ts";
import {
  groupOfShard,
  ownAddress,
  type Group,
  type MemberReport,
  type NodeReport,
} from "./node-report.ts";
import { leaderOf } from "./shard-checks.ts";
import { shardedReport, type GroupAnswer, type StatusReport } from "./sharded-report.ts";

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
  const named = memberName === undefined ? address : { ...address, memberName };
  const { report: seen, options } = await askFirstNode(world, named, asked.login);
  const isTls = options.tls !== null;
  const first = { port: address.port, tls: isTls, announced: ownAddress(seen) };
  // `--sni` applies only to the node that was contacted first.
  const tls = options.tls === null ? null : { ...options.tls, serverName: null };
  const login = { ...options, tls };
  const nodes: AskedNode[] = [{ ...asked, login: options }];
  const answers = new Map<string, MemberAnswer>([[seen.nodeId, { kind: "report", report: seen }]]);
  const contacts = new Map<string, [NodeAddress, AskOptions]>([[seen.nodeId, [named, options]]]);
  const ask = async (member: MemberReport): Promise<void> => {
    if (answers.has(member.id)) return;
    const place = memberAddress(member.clientAddress, first);
    if (place !== null) {
      nodes.push({ address: place, memberName: member.name, login });
      contacts.set(member.id, [{ ...place, memberName: member.name }, login]);
    }
    answers.set(member.id, await askMember(member, place, login));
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
    const leaderId = leaderOf(responses)?.nodeId;
    const leader = leaderId === undefined ? undefined : contacts.get(leaderId);
    const changes = leader === undefined ? [] : await changeWarnings(...leader);
    return { report: { ...report, warnings: [...report.warnings, ...changes] }, responses };
  };
  const list = seen.shardId === null ? null : await askShardList(named, options);
  if (list === null) return { report: (await askGroup(seen)).report, nodes };
  const groups = await Promise.all(
    [...groupsOf(list, seen)].map(async ([id, group]) => [id, await askGroup(group)] as const),
  );
  return { report: shardedReport(list, new Map(groups)), nodes };
}

/** Reports an unfinished membership change, which blocks all others. A node that waits to be added is not a member yet. */
async function changeWarnings(leader: NodeAddress, options: AskOptions): Promise<string[]> {
  try {
    const report = await askMembership(leader, options);
    if (!report?.change || isOver(report.change)) return [];
    const problem = linkProblemIn([report], report.change.newcomer ?? report.change.name);
    const because = problem === null ? "" : ` (${problem})`;
    const progress = progressLine(report, report.change) + because;
    return [`${progress}; \`ferrite member cancel\` cancels this change`];
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return [`a membership change in progress would not be shown: ${error.message}`];
  }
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
  const named = { ...address, memberName: member.name };
  try {
    return { kind: "report", report: await askNode(named, options) };
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return { kind: "silent", reason: error.message.slice(error.message.indexOf(": ") + 2) };
  }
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
  const seen = isPasswordMissing ? null : await askUnlessNeeded(world, address, options);
  if (seen !== null) return { report: seen, options };
  const who = options.user ?? "default";
  const prompt = `Password of ${who} on ${formatHostPort(address)}: `;
  const complete = { ...options, password: await world.input.readHidden(prompt) };
  return { report: await askNode(address, complete), options: complete };
}

/** Returns null if a password is needed and there is a terminal to prompt on. */
async function askUnlessNeeded(
  world: World,
  address: HostPort,
  options: AskOptions,
): Promise<NodeReport | null> {
  try {
    return await askNode(address, options);
  } catch (error) {
    const isNeeded = error instanceof CliError && error.code === "passwordNeeded";
    if (isNeeded && world.input.isTerminal) return null;
    throw error;
  }
}
