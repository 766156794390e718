/** Chooses the member from which a backup is read. It prefers a follower, to keep load off the leader. */
import {
  resolveFlags,
  memberAddress,
  memberFlags,
  type ConnectionFlags,
  type ResolvedFlags,
} from "../connection/connection-options.ts";
import type { NodeSession } from "../connection/node-session.ts";
import { isNotServing, withSession } from "../connection/operator-login.ts";
import { CliError, unreachable, nullOnFailure } from "../errors.ts";
import {
  decodeStatus,
  ownAddress,
  type MemberReport,
  type NodeReport,
} from "../status/node-report.ts";
import type { World } from "../world.ts";

/**
 * The connected followers that have not left and are not in a standby region. If the report comes from the leader, the
 * most up-to-date follower is first.
 */
export function followersOf({ members, leaderId }: NodeReport): readonly MemberReport[] {
  return members
    .filter(({ id, connected, hasLeft }) => id !== leaderId && connected && !hasLeft)
    .filter(({ isStandby }) => !isStandby)
    .toSorted((left, right) => (right.matchIndex ?? 0) - (left.matchIndex ?? 0));
}

/** Remembers the members that it has seen, so that a long-running command can use them when the named node is down. */
export class BackupSources {
  readonly #world: World;
  readonly #given: ResolvedFlags;
  #seen: readonly ResolvedFlags[];

  constructor(world: World, given: ConnectionFlags, others: readonly ConnectionFlags[] = []) {
    this.#seen = others.map(resolveFlags);
    this.#world = world;
    this.#given = resolveFlags(given);
  }

  /**
   * Returns the node to read from now, which is the named node if `only` is set. @throws CliError the named node's
   * error, if no other member replies
   */
  async choose(only = false): Promise<ConnectionFlags> {
    if (only) return this.#given;
    const others = this.#seen;
    const chosen = await this.#choose(this.#given).catch(unreachable);
    if (!(chosen instanceof CliError)) return chosen;
    for (const other of others)
      if (await this.#isReachable(other)) return await this.#choose(other);
    throw chosen;
  }

  /**
   * Keeps the node if it is a follower or does not report its peers. Replaces a leader with a reachable follower, and a
   * partitioned or loading node with a member that serves.
   */
  async #choose(flags: ResolvedFlags): Promise<ConnectionFlags> {
    const { seen, isServing } = await withSession(this.#world, flags, async (session) => ({
      seen: await readStatus(session),
      isServing: await serves(session),
    }));
    if (seen === null) return flags;
    const first = { ...flags, announced: ownAddress(seen) };
    const flagsOf = (member: MemberReport): readonly ResolvedFlags[] =>
      memberAddress(member.clientAddress, first) === null
        ? []
        : [resolveFlags(memberFlags(member, first))];
    const followers = followersOf(seen).flatMap(flagsOf);
    const others = seen.members.filter(({ id }) => id !== seen.nodeId).flatMap(flagsOf);
    // A lagging node may have an outdated member list.
    if (isServing || this.#seen.length === 0) this.#seen = others;
    if (seen.leaderId === null || !isServing) return (await this.#memberWithLeader()) ?? flags;
    if (seen.leaderId !== seen.nodeId) return flags;
    for (const follower of followers) if (await this.#isReachable(follower)) return follower;
    return flags;
  }

  async #memberWithLeader(): Promise<ResolvedFlags | null> {
    for (const other of this.#seen) {
      if (!(await this.#isReachable(other))) continue;
      const seen = await withSession(this.#world, other, readStatus);
      if (seen !== null && seen.leaderId !== null) return other;
    }
    return null;
  }

  /** An announced address may be reachable only inside the cluster's network. */
  async #isReachable(flags: ConnectionFlags): Promise<boolean> {
    return (await withSession(this.#world, flags, serves).catch(nullOnFailure())) === true;
  }
}

/** Returns null if the command is denied, because a backup user needs no permission for it. */
async function readStatus(session: NodeSession): Promise<NodeReport | null> {
  return await session.askOne("FERRITE.STATUS").then(decodeStatus, nullOnFailure("refused"));
}

async function serves(session: NodeSession): Promise<boolean> {
  const [reply] = await session.ask([["PING"]]);
  return !isNotServing(reply);
}
