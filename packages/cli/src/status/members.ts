/** Asks every member of a cluster the same, at the same time. */
import { CliError } from "../errors.ts";
import { decodeStatus, ownAddress, type NodeReport } from "./node-report.ts";
import { resolveFlags, type ConnectionFlags } from "../connection/connection-options.ts";
import { memberFlags } from "../connection/member-address.ts";
import type { NodeSession } from "../connection/node-session.ts";
import { withSession } from "../connection/operator-login.ts";
import type { World } from "../world.ts";

export interface Member {
  readonly name: string;
  readonly id: string;
  /** As the node says it that was asked first. */
  readonly clusterId: string;
  readonly isLearner: boolean;
  /** Its address for clients, as it says it. */
  readonly announced: string;
  readonly flags: ConnectionFlags;
}

/** The members as the first node knows them; it is reached as it was asked, the others at the address they announce. */
export async function findMembers(world: World, flags: ConnectionFlags): Promise<Member[]> {
  return membersOf(await withSession(world, flags, readStatus), flags);
}

/** @param flags by which the node was reached that says so */
export function membersOf(seen: NodeReport, flags: ConnectionFlags): Member[] {
  const first = resolveFlags(flags);
  return seen.members.map((member) => ({
    name: member.name,
    id: member.id,
    clusterId: seen.clusterId,
    isLearner: member.learner,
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
  /** Members that could not be asked, and why: what follows is not complete. */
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
      try {
        results.push({ member, result: await withSession(world, member.flags, work) });
      } catch (error) {
        if (!(error instanceof CliError)) throw error;
        silent.push(`${member.name}: ${error.message}`);
      }
    }),
  );
  return { results, silent: silent.toSorted() };
}
