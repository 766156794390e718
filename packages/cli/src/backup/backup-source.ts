/** From which member a backup is read: a follower, as the leader is where all writes go through. */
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

/** A link that is up and nobody who leaves. The furthest first, where the leader was asked, who knows. */
export function followersOf({ members, leaderId }: NodeReport): readonly MemberReport[] {
  return members
    .filter(({ id, connected, hasLeft }) => id !== leaderId && connected && !hasLeft)
    .toSorted((left, right) => (right.matchIndex ?? 0) - (left.matchIndex ?? 0));
}

/** For programs that go on: when the node that was named is gone, the members that were seen meanwhile are asked. */
export class BackupSources {
  readonly #world: World;
  readonly #given: ResolvedFlags;
  #seen: readonly ResolvedFlags[] = [];

  constructor(world: World, given: ConnectionFlags) {
    this.#world = world;
    this.#given = resolveFlags(given);
  }

  /** Where to read now; with `only`, at the node that was named. @throws CliError what the node that was named says, when no other one answers */
  async choose(only = false): Promise<ConnectionFlags> {
    if (only) return this.#given;
    const [first, ...others] = [this.#given, ...this.#seen];
    try {
      return await this.#choose(first);
    } catch (error) {
      if (!(error instanceof CliError) || error.code !== "unreachable") throw error;
      for (const other of others) {
        if (await answers(this.#world, other)) return await this.#choose(other);
      }
      throw error;
    }
  }

  /**
   * The node itself when it follows, or says nothing of the others. For a leader a follower that answers where it says; for one that is cut
   * off or loads a member that serves.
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
    // One that is behind may know the members of long ago.
    if (isServing || this.#seen.length === 0) this.#seen = others;
    if (seen.leaderId === null || !isServing) return (await this.#memberWithLeader()) ?? flags;
    if (seen.leaderId !== seen.nodeId) return flags;
    for (const follower of followers) if (await answers(this.#world, follower)) return follower;
    return flags;
  }

  async #memberWithLeader(): Promise<ResolvedFlags | null> {
    for (const other of this.#seen) {
      if (!(await answers(this.#world, other))) continue;
      const seen = await withSession(this.#world, other, readStatus);
      if (seen !== null && seen.leaderId !== null) return other;
    }
    return null;
  }
}

/** None when it announces no address. */
function addressOf(
  { name, clientAddress }: MemberReport,
  seen: NodeReport,
  flags: ResolvedFlags,
): readonly ResolvedFlags[] {
  const { port, tls } = flags;
  const address = memberAddress(clientAddress, { port, tls, announced: ownAddress(seen) });
  // The name of --sni is that of the node which was asked first.
  const { unixsocket: _socket, sni: _sni, ...rest } = flags;
  return address === null ? [] : [{ ...rest, ...address, memberName: name }];
}

/** Null when this user may not ask for it: a user for backups need not be allowed more than those. */
async function readStatus(session: NodeSession): Promise<NodeReport | null> {
  try {
    return decodeStatus(await session.askOne("FERRITE.STATUS"));
  } catch (error) {
    if (error instanceof CliError && error.code === "refused") return null;
    throw error;
  }
}

/** Members announce what clients inside of their network see; from here it may lead nowhere. */
async function answers(world: World, flags: ConnectionFlags): Promise<boolean> {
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
