/** Reads the slot map from any node (FERRITE.SHARD LIST), and opens sessions to the shards with the same login and TLS options. */
import { countSlots, isSlotRanges, type SlotRanges } from "@ferrite/node/slots";
import { CliError, unreachable } from "../errors.ts";
import type { World } from "../world.ts";
import { resolveFlags, type ConnectionFlags } from "./connection-options.ts";
import { memberFlags } from "./member-address.ts";
import type { NodeSession, Requester } from "./node-session.ts";
import { openSession, withSession, type OpenSessionOptions } from "./operator-login.ts";
import {
  number,
  readFields,
  text,
  RespError,
  texts,
  truth,
  type Fields,
  type RespValue,
} from "./resp-value.ts";

export interface ListedMember {
  readonly name: string;
  readonly id: string;
  readonly peerAddress: string;
  readonly clientAddress: string;
}

export interface ListedShard {
  readonly id: number;
  /** Null until its group has joined. */
  readonly clusterId: string | null;
  readonly members: readonly ListedMember[];
  readonly invited: readonly string[];
  readonly slots: SlotRanges;
  readonly leaving: boolean;
  /** While it takes part in a repair: `awaited` until it has reported its slots, and then `reported`. */
  readonly repair: string | null;
}

export interface ListedMove {
  readonly id: number;
  readonly from: number;
  readonly to: number;
  readonly slots: SlotRanges;
}

export interface ShardList {
  /** The shard of the node that replied, and the slots that its own log gives it. */
  readonly shardId: number;
  readonly ownedSlots: SlotRanges;
  /** That shard is still deleting keys of slots that it does not own. */
  readonly cleaning: boolean;
  readonly hiddenKeys: number;
  /** The phase of the running move, if that shard is its source and has begun it. */
  readonly movePhase: string | null;
  readonly lineage: string;
  readonly revision: number;
  readonly shards: readonly ListedShard[];
  readonly moves: readonly ListedMove[];
  readonly runningMoves: readonly ListedMove[];
  /** Slots whose keys no shard has after a restore. */
  readonly lostSlots: SlotRanges;
  readonly nextMoveId: number;
  readonly plannedSlots: number;
  readonly cancelling: boolean;
  /** Why the latest plan stopped early. */
  readonly failure: string | null;
  readonly declaredCount: number;
}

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
  if (reply === null) return null;
  const fields = required(readFields(reply));
  const moves = decodeMoves(fields.get("moves"));
  const running = texts(fields, "running_moves");
  return {
    shardId: required(number(fields, "shard_id")),
    ownedSlots: slots(fields, "owned_slots"),
    cleaning: truth(fields, "cleaning"),
    hiddenKeys: number(fields, "hidden_keys") ?? 0,
    movePhase: text(fields, "move_phase"),
    lineage: required(text(fields, "lineage")),
    revision: required(number(fields, "revision")),
    shards: maps(fields.get("shards")).map(decodeShard),
    moves,
    runningMoves: moves.filter(({ id }, at) => at === 0 || running.includes(String(id))),
    lostSlots: slots(fields, "lost_slots"),
    nextMoveId: required(number(fields, "next_move_id")),
    plannedSlots: number(fields, "planned_slots") ?? 0,
    cancelling: truth(fields, "cancelling"),
    failure: text(fields, "failure"),
    declaredCount: number(fields, "declared_count") ?? 0,
  };
}

/** @throws CliError */
export function decodeMoves(value: RespValue | undefined): ListedMove[] {
  return maps(value).map((fields) => ({
    id: required(number(fields, "id")),
    from: required(number(fields, "from")),
    to: required(number(fields, "to")),
    slots: slots(fields, "slots"),
  }));
}

function decodeShard(fields: Fields): ListedShard {
  return {
    id: required(number(fields, "id")),
    clusterId: text(fields, "cluster_id"),
    members: maps(fields.get("members")).map((member) => ({
      name: required(text(member, "name")),
      id: required(text(member, "id")),
      peerAddress: text(member, "peer_address") ?? "",
      clientAddress: text(member, "client_address") ?? "",
    })),
    invited: texts(fields, "invited"),
    slots: slots(fields, "slots"),
    leaving: truth(fields, "leaving"),
    repair: text(fields, "repair"),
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
