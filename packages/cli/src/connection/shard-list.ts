/** Reads FERRITE.SHARD LIST: one node's copy of the slot map, and what that node's own shard owns. */
import { countSlots, isSlotRanges, type SlotRanges } from "@ferrite/node/slots";
import { CliError } from "../errors.ts";
import type { Requester } from "./node-session.ts";
import { number, readFields, text, texts, truth, type Fields } from "./reply-fields.ts";
import type { RespValue } from "./resp-value.ts";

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
