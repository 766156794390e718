/** Finds all shards from any node, and opens sessions to them with the same login and TLS options. */
import type { SlotRanges } from "@ferrite/node/slots";
import { CliError, unreachable } from "../errors.ts";
import type { World } from "../world.ts";
import { resolveFlags, type ConnectionFlags } from "./connection-options.ts";
import { memberFlags } from "./member-address.ts";
import type { NodeSession } from "./node-session.ts";
import { openSession, withSession, type OpenSessionOptions } from "./operator-login.ts";
import { number, readFields, text } from "./reply-fields.ts";
import { RespError } from "./resp-value.ts";
import { readShardList, type ShardList } from "./shard-list.ts";

export interface FoundShard {
  readonly id: number;
  /** Null while a shard that owns slots has not joined again after a restore. */
  readonly clusterId: string | null;
  /** The slots according to the map. `ShardList.ownedSlots` from one of the shard's own nodes is authoritative. */
  readonly slots: SlotRanges;
  /** How to reach each member. In its own shard, the contacted node comes first, with the given flags. */
  readonly nodes: readonly { readonly name: string; readonly flags: ConnectionFlags }[];
}

export interface FoundShards {
  /** The contacted node's copy of the map. */
  readonly list: ShardList;
  /** Ordered by ID, without shards that are only invited. */
  readonly shards: readonly FoundShard[];
}

/** Null for an unsharded cluster, for which the user needs no permission. @throws CliError */
export function findShards(world: World, flags: ConnectionFlags): Promise<FoundShards | null> {
  return withSession(world, flags, async (session) => {
    const [status] = await session.ask([["FERRITE.STATUS"]]);
    const fields = readFields(status);
    const isSharded =
      fields === null ? await saysClusterMode(session) : number(fields, "shard_id") !== null;
    if (!isSharded) return null;
    if (status instanceof RespError) {
      throw new CliError("refused", `${session.where}: cannot find the shards: ${status.text}`);
    }
    const list = await readShardList(session);
    if (list !== null) return { list, shards: shardsOf(list, text(fields, "id"), flags) };
    throw new CliError("refused", `${session.where}: this node's shard has not joined a cluster`);
  });
}

/** The fallback for users who may not run FERRITE.STATUS. */
async function saysClusterMode(session: NodeSession): Promise<boolean> {
  const [hello] = await session.ask([["HELLO"]]);
  return readFields(hello)?.get("mode") === "cluster";
}

/** @param askedId the node that sent the list, which was reached with `flags` */
export function shardsOf(
  list: ShardList,
  askedId: string | null,
  flags: ConnectionFlags,
): FoundShard[] {
  const first = resolveFlags(flags);
  const asked = list.shards.flatMap(({ members }) => members).find(({ id }) => id === askedId);
  const announced = asked?.clientAddress ?? "";
  return list.shards
    .filter(({ clusterId, slots }) => clusterId !== null || slots.length > 0)
    .map(({ id, clusterId, slots, members }) => ({
      id,
      clusterId,
      slots,
      nodes: members
        .toSorted((one, other) => Number(other === asked) - Number(one === asked))
        .map((member) => ({
          name: member.name,
          flags: member === asked ? first : memberFlags(member, { ...first, announced }),
        })),
    }));
}

/** A session with the first member that accepts the login; the caller closes it. @throws CliError */
export async function openShardSession(
  world: World,
  shard: FoundShard,
  sessionOptions: OpenSessionOptions = {},
): Promise<NodeSession> {
  const problems: string[] = [];
  for (const { flags } of shard.nodes) {
    const session = await openSession(world, flags, sessionOptions).catch(unreachable);
    if (!(session instanceof CliError)) return session;
    problems.push(session.message);
  }
  const reason = problems.length === 0 ? "it has not joined again" : problems.join("; ");
  throw new CliError("unreachable", `shard ${shard.id} cannot be reached: ${reason}`);
}
