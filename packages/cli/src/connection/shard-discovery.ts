/** Reads the slot map from any node (FERRITE.SHARD LIST), and opens sessions to the shards with the same login and TLS options. */
import { countSlots, isSlotRanges, type SlotRanges } from "@ferrite/node/slots";
import { CliError, unreachable } from "../errors.ts";
import type { World } from "../world.ts";
import { resolveFlags, memberFlags, type ConnectionFlags } from "./connection-options.ts";
import type { NodeSession, Requester } from "./node-session.ts";
import { openSession, withSession, type OpenSessionOptions } from "./operator-login.ts";
import { readFields, RespError, type Fields, type RespValue } from "./resp-value.ts";

export type ListedShard = ReturnType<typeof decodeShard>;

export type ListedMove = ReturnType<typeof decodeMove>;

export type ShardList = ReturnType<typeof decodeList>;

/** Null if the node is in no sharded cluster, or has not joined one yet. @throws CliError */
export async function readShardList(session: Requester): Promise<ShardList | null> {
  return decodeShardList(await session.askOne("FERRITE.SHARD", "LIST"));
}

/** The shards whose reports a repair waits for. */
export function awaitedShards({ shards }: ShardList): readonly ListedShard[] {
  return shards.filter(({ repair }) => repair === "awaited");
}

/** How many slots these moves have together. */
export function movingSlots(moves: readonly ListedMove[]): number {
  return moves.reduce((sum, move) => sum + countSlots(move.slots), 0);
}

/** @throws CliError */
export function decodeShardList(reply: RespValue): ShardList | null {
  return reply === null ? null : decodeList(required(readFields(reply)));
}

function decodeList(fields: Fields) {
  const moves = decodeMoves(fields.get("moves"));
  const running = fields.texts("running_moves");
  return {
    /** The shard of the node that replied, and the slots that its own log gives it. */
    shardId: required(fields.number("shard_id")),
    ownedSlots: slots(fields, "owned_slots"),
    /** That shard is still deleting keys of slots that it does not own. */
    cleaning: fields.truth("cleaning"),
    hiddenKeys: fields.number("hidden_keys") ?? 0,
    /** The phase of the running move, if that shard is its source and has begun it. */
    movePhase: fields.text("move_phase"),
    lineage: required(fields.text("lineage")),
    revision: required(fields.number("revision")),
    shards: maps(fields.get("shards")).map(decodeShard),
    moves,
    runningMoves: moves.filter(({ id }, at) => at === 0 || running.includes(String(id))),
    /** Slots whose keys no shard has after a restore. */
    lostSlots: slots(fields, "lost_slots"),
    nextMoveId: required(fields.number("next_move_id")),
    plannedSlots: fields.number("planned_slots") ?? 0,
    cancelling: fields.truth("cancelling"),
    /** Why the latest plan stopped early. */
    failure: fields.text("failure"),
    declaredCount: fields.number("declared_count") ?? 0,
  };
}

/** @throws CliError */
export function decodeMoves(value: RespValue | undefined): ListedMove[] {
  return maps(value).map(decodeMove);
}

function decodeMove(fields: Fields) {
  const [id, from, to] = ["id", "from", "to"].map((name) => required(fields.number(name)));
  return { id, from, to, slots: slots(fields, "slots") };
}

function decodeShard(fields: Fields) {
  return {
    id: required(fields.number("id")),
    /** Null until its group has joined. */
    clusterId: fields.text("cluster_id"),
    members: maps(fields.get("members")).map((member) => ({
      name: required(member.text("name")),
      id: required(member.text("id")),
      peerAddress: member.text("peer_address") ?? "",
      clientAddress: member.text("client_address") ?? "",
      tlsAddress: member.text("tls_address"),
    })),
    invited: fields.texts("invited"),
    slots: slots(fields, "slots"),
    leaving: fields.truth("leaving"),
    /** While it takes part in a repair: `awaited` until it has reported its slots, and then `reported`. */
    repair: fields.text("repair"),
  };
}

function maps(value: RespValue | undefined): Fields[] {
  const list = required(Array.isArray(value) ? (value as readonly RespValue[]) : null);
  return list.map((each) => required(readFields(each)));
}

function slots(fields: Fields, name: string): SlotRanges {
  const value = fields.get(name);
  return required(isSlotRanges(value) ? value : null);
}

/** A tool that skipped a malformed shard would silently miss its keys. */
function required<T>(value: T | null): T {
  if (value !== null) return value;
  throw new CliError(
    "refused",
    "the FERRITE.SHARD reply has a format that this version does not support",
  );
}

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
      fields === null ? await saysClusterMode(session) : fields.number("shard_id") !== null;
    if (!isSharded) return null;
    if (status instanceof RespError) {
      throw new CliError("refused", `${session.where}: cannot find the shards: ${status.text}`);
    }
    const list = await readShardList(session);
    if (list !== null) return { list, shards: shardsOf(list, fields?.text("id") ?? null, flags) };
    throw new CliError("refused", `${session.where}: this node's shard has not joined a cluster`);
  });
}

/** The fallback for users who may not run FERRITE.STATUS. */
async function saysClusterMode(session: NodeSession): Promise<boolean> {
  const [hello] = await session.ask([["HELLO"]]);
  const fields = readFields(hello);
  return fields?.get("mode") === "cluster" && fields.get("ferrite_sharded") !== "no";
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
