/** Chooses the member from which a backup is read. It prefers a follower, to keep load off the leader. */
import {
  resolveFlags,
  type ConnectionFlags,
  type ResolvedFlags,
} from "../connection/connection-options.ts";
import { memberAddress } from "../connection/member-address.ts";
import type { NodeSession } from "../connection/node-session.ts";
import { isNotServing, withSession } from "../connection/operator-login.ts";
import { CliError } from "../errors.ts";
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
  #seen: readonly ResolvedFlags[] = [];

  constructor(world: World, given: ConnectionFlags) {
    this.#world = world;
    this.#given = resolveFlags(given);
  }

  /**
   * Returns the node to read from now, which is the named node if `only` is set. @throws CliError the named node's
   * error, if no other member replies
   */
  async choose(only = false): Promise<ConnectionFlags> {
    if (only) return this.#given;
    const [first, ...others] = [this.#given, ...this.#seen];
    try {
      return await this.#choose(first);
    } catch (error) {
      if (!(error instanceof CliError) || error.code !== "unreachable") throw error;
      for (const other of others) {
        if (await isReachable(this.#world, other)) return await this.#choose(other);
      }
      throw error;
    }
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
    const followers = followersOf(seen).flatMap((member) => addressOf(member, seen, flags));
    const others = seen.members
      .filter(({ id }) => id !== seen.nodeId)
      .flatMap((member) => addressOf(member, seen, flags));
    // A lagging node may have an outdated member list.
    if (isServing || this.#seen.length === 0) this.#seen = others;
    if (seen.leaderId === null || !isServing) return (await this.#memberWithLeader()) ?? flags;
    if (seen.leaderId !== seen.nodeId) return flags;
    for (const follower of followers) if (await isReachable(this.#world, follower)) return follower;
    return flags;
  }

  async #memberWithLeader(): Promise<ResolvedFlags | null> {
    for (const other of this.#seen) {
      if (!(await isReachable(this.#world, other))) continue;
      const seen = await withSession(this.#world, other, readStatus);
      if (seen !== null && seen.leaderId !== null) return other;
    }
    return null;
  }
}

/** Returns an empty list if the member announces no address. */
function addressOf(
  { name, clientAddress }: MemberReport,
  seen: NodeReport,
  flags: ResolvedFlags,
): readonly ResolvedFlags[] {
  const { port, tls } = flags;
  const address = memberAddress(clientAddress, { port, tls, announced: ownAddress(seen) });
  // `--sni` applies only to the node that was contacted first.
  const { unixsocket: _socket, sni: _sni, ...rest } = flags;
  return address === null ? [] : [{ ...rest, ...address, memberName: name }];
}

/** Returns null if the command is denied, because a backup user needs no permission for it. */
async function readStatus(session: NodeSession): Promise<NodeReport | null> {
  try {
    return decodeStatus(await session.askOne("FERRITE.STATUS"));
  } catch (error) {
    if (error instanceof CliError && error.code === "refused") return null;
    throw error;
  }
}

/** An announced address may be reachable only inside the cluster's network. */
async function isReachable(world: World, flags: ConnectionFlags): Promise<boolean> {
  try {
    return await withSession(world, flags, serves);
  } catch (error) {
    if (error instanceof CliError) return false;
    throw error;
  }
}

async function serves(session: NodeSession): Promise<boolean> {
  const [reply] = await session.ask([["PING"]]);
  return !isNotServing(reply);
}
