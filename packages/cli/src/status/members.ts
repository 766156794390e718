/** Sends the same request to all members of a cluster in parallel. */
import { CliError, expected } from "../errors.ts";
import { decodeStatus, ownAddress, type NodeReport } from "./node-report.ts";
import { resolveFlags, type ConnectionFlags } from "../connection/connection-options.ts";
import { memberFlags } from "../connection/member-address.ts";
import type { NodeSession } from "../connection/node-session.ts";
import { withSession } from "../connection/operator-login.ts";
import type { World } from "../world.ts";

export interface Member {
  readonly name: string;
  readonly id: string;
  /** According to the node that was contacted first. */
  readonly clusterId: string;
  readonly isLearner: boolean;
  readonly isStandby?: boolean;
  /** The client address that the member announces. */
  readonly announced: string;
  readonly flags: ConnectionFlags;
}

/** The members that the first node knows. That node keeps the given address, and the others get their announced ones. */
export async function findMembers(world: World, flags: ConnectionFlags): Promise<Member[]> {
  return membersOf(await withSession(world, flags, readStatus), flags);
}

/** @param flags the flags with which the reporting node was reached */
export function membersOf(seen: NodeReport, flags: ConnectionFlags): Member[] {
  const first = resolveFlags(flags);
  return seen.members.map((member) => ({
    name: member.name,
    id: member.id,
    clusterId: seen.clusterId,
    isLearner: member.learner,
    isStandby: member.isStandby,
    announced: member.clientAddress,
    flags:
      member.id === seen.nodeId
        ? first
        : memberFlags(member, { ...first, announced: ownAddress(seen) }),
  }));
}

/** @throws CliError */
export async function readStatus(session: NodeSession): Promise<NodeReport> {
  const report = decodeStatus(await session.askOne("FERRITE.STATUS"));
  if (report !== null) return report;
  throw new CliError(
    "unreachable",
    `${session.where}: this is not a Ferrite node of a compatible version`,
  );
}

export interface Answers<T> {
  readonly results: readonly { readonly member: Member; readonly result: T }[];
  /** The members that could not be queried, each with the reason. The results are then incomplete. */
  readonly silent: readonly string[];
}

export async function askMembers<T>(
  world: World,
  members: readonly Member[],
  work: (session: NodeSession) => Promise<T>,
): Promise<Answers<T>> {
  const results: { member: Member; result: T }[] = [];
  const silent: string[] = [];
  await Promise.all(
    members.map(async (member) => {
      const result = await withSession(world, member.flags, work).catch(expected);
      if (result instanceof CliError) silent.push(`${member.name}: ${result.message}`);
      else results.push({ member, result });
    }),
  );
  return { results, silent: silent.toSorted() };
}
