/**
 * The slot map: the shards, their members and slots, and the planned moves. The first shard's log holds it, and the other shards copy
 * it. It only routes requests and schedules moves; each shard's own log decides what that shard owns (shard-state.ts).
 */
import { ALL_SLOTS, joinSlots, withoutSlots, type SlotRanges } from "./slots.ts";

export const FIRST_SHARD = 0;
/** Shard IDs are below this number. */
export const SHARDS_MAX = 256;

export interface ShardMember {
  readonly id: string;
  /** Unique among all shards, because a certificate proves nothing else. */
  readonly name: string;
  readonly peerAddress: string;
  readonly clientAddress: string;
  /** Absent if the node has no TLS port, or if `clientAddress` is that port. */
  readonly tlsAddress?: string;
}

export interface Shard {
  readonly id: number;
  /**
   * The cluster ID of its Raft group. Null until the group has joined, and again after the first shard was restored
   * from a backup.
   */
  readonly clusterId: string | null;
  /** The voters come first, unless a node of release 0.2.0 has reported the list. */
  readonly members: readonly ShardMember[];
  /** The index in the shard's log at which it had these members. */
  readonly membersIndex: number;
  /** Names of the nodes whose group may join as this shard. */
  readonly invited: readonly string[];
  readonly slots: SlotRanges;
  /** It is removed from the map once its slots have moved. */
  readonly isLeaving: boolean;
  /** The feature level of its group. It is absent below level 11. */
  readonly level?: number;
  /**
   * Present while the shard takes part in a repair, which decides who owns which slots after a restore (repair.ts). Its
   * `slots` are provisional until the repair ends.
   */
  readonly repair?: ShardRepair;
}

export interface ShardRepair {
  /** Unique, so that claims from an earlier repair are not mistaken for current ones. */
  readonly id: string;
  /** Its group has joined during this repair. */
  readonly hasRejoined: boolean;
  /** Null until the shard has stopped its moves and reported. */
  readonly claims: SlotClaims | null;
}

/** The slots of which a shard has all keys, by its own log. */
export interface SlotClaims {
  readonly repairId: string;
  /** Its log may have lost entries, so another shard may have newer data. */
  readonly isRestored: boolean;
  readonly owned: SlotData;
  /**
   * Complete copies of slots that it does not own: a fully received import, and slots that it has given away but not
   * begun to delete.
   */
  readonly copies: readonly SlotData[];
}

export interface SlotData {
  readonly slots: SlotRanges;
  /** Of two shards with data of one slot, the one with the higher epoch has the newer data (`ShardRecord.epoch`). */
  readonly epoch: number;
}

/** A move from a shard to itself makes it the owner of lost slots, without any keys. */
export interface PlannedMove {
  readonly from: number;
  readonly to: number;
  readonly slots: SlotRanges;
}

export interface SlotMove extends PlannedMove {
  /** Rises with each move and is never reused. */
  readonly id: number;
}

export interface SlotMap {
  /** The cluster ID that the first shard had when sharding began. Unlike cluster IDs, it survives a restore. */
  readonly lineage: string;
  /** Rises with each change. */
  readonly revision: number;
  /** In the order of their IDs. */
  readonly shards: readonly Shard[];
  /** In the order of their IDs. `runningMoves` says which of them run. */
  readonly moves: readonly SlotMove[];
  /** Absent if a shard was below feature level 11 when the moves were planned. Then one runs at a time. */
  readonly isParallel?: boolean;
  /** The ID of the next move that is planned. */
  readonly nextMoveId: number;
  /** The number of slots in the current or latest plan. */
  readonly plannedSlots: number;
  /** An operator has cancelled the plan. Running moves abort, unless their source has already given the slots away. */
  readonly isCancelling: boolean;
  /** Why the latest plan stopped early, or null. */
  readonly failure: string | null;
  /** The highest value of the `shards` setting for which slots were divided. */
  readonly declaredCount: number;
  /** Cluster IDs of removed shards, which cannot join again. */
  readonly removed: readonly string[];
  /**
   * Present once every shard is at feature level 12. It names the cluster-wide settings that were set since, which all shards
   * copy. A shard from an earlier release keeps its own value of the others.
   */
  readonly sharedSettings?: readonly string[];
}

/** A change that an operator can request. */
export type ShardChange =
  /** Invites a group, by the names of its nodes. The first invitation makes an unsharded cluster the first shard. */
  | { readonly kind: "add"; readonly id: number; readonly names: readonly string[] }
  | { readonly kind: "rebalance" }
  | { readonly kind: "move"; readonly slots: SlotRanges; readonly to: number }
  | { readonly kind: "remove"; readonly id: number }
  | { readonly kind: "cancel" }
  /** Accepts the losses that the map showed at this revision (`withAcceptedLoss`). */
  | { readonly kind: "repair"; readonly revision: number };

export function shardOf(map: SlotMap, id: number): Shard | undefined {
  return map.shards.find((shard) => shard.id === id);
}

/** The shards whose groups have joined. */
export function joinedShards(map: SlotMap): readonly Shard[] {
  return map.shards.filter(({ clusterId }) => clusterId !== null);
}

/** A move runs once no earlier one involves its source or its target. So each shard has one move at a time, in the order of their IDs. */
export function runningMoves({ moves, isParallel }: SlotMap): readonly SlotMove[] {
  if (isParallel !== true) return moves.slice(0, 1);
  const busy = new Set<number>();
  return moves.filter(({ from, to }) => {
    const isFree = !busy.has(from) && !busy.has(to);
    busy.add(from).add(to);
    return isFree;
  });
}

/** The running move of which this shard is the source or the target. */
export function moveOf(map: SlotMap, shardId: number): SlotMove | undefined {
  return runningMoves(map).find(({ from, to }) => from === shardId || to === shardId);
}

/** Whether the first shard has recorded the end of this move, or has dropped it. */
export function hasEnded(map: SlotMap, moveId: number): boolean {
  if (map.isParallel !== true) return moveId < (map.moves.at(0)?.id ?? map.nextMoveId);
  return moveId < map.nextMoveId && !map.moves.some(({ id }) => id === moveId);
}

export function isRepairing(map: SlotMap): boolean {
  return map.shards.some(({ repair }) => repair !== undefined);
}

/** Slots without an owner. Only a repair can leave any. */
export function lostSlots(map: SlotMap): SlotRanges {
  return withoutSlots(ALL_SLOTS, joinSlots(...map.shards.map(({ slots }) => slots)));
}

export const VACANT = { clusterId: null, members: [], membersIndex: 0 } as const;

export function emptyShard(id: number): Shard {
  return { id, ...VACANT, invited: [], slots: [], isLeaving: false };
}

/** Adds the shard, or replaces the one with its ID. */
export function withShard(map: SlotMap, shard: Shard): SlotMap {
  const others = map.shards.filter(({ id }) => id !== shard.id);
  return revised(map, { shards: [...others, shard].toSorted((one, other) => one.id - other.id) });
}

/** The number of removed groups that are remembered. */
const REMOVED_MAX = 256;

/** Removes the shards, whose groups cannot join again. */
export function withoutShards(map: SlotMap, left: readonly Shard[]): SlotMap {
  const removed = [...map.removed, ...left.flatMap(({ clusterId }) => clusterId ?? [])];
  const shards = map.shards.filter((shard) => !left.includes(shard));
  return { ...map, shards, removed: removed.slice(-REMOVED_MAX) };
}

export function revised(map: SlotMap, changes: Partial<SlotMap>): SlotMap {
  return { ...map, ...changes, revision: map.revision + 1 };
}

// Which shards make a majority, and the rule that decides whether a shard serves while it cannot reach the others.

/** `refuse` makes a shard depend on the first one. It applies only until every shard is at feature level 12. */
export type IsolationRule = "majority" | "serve" | "refuse";

export const ISOLATION_SETTING = "acl-isolated-shards";

/** Release 0.3.0 stored `serve` as its default, so from level 12 on, `stored` counts only if an operator has set it. */
export function isolationRule({ sharedSettings }: SlotMap, stored: string): IsolationRule {
  if (sharedSettings === undefined) return stored === "serve" ? "serve" : "refuse";
  return stored === "serve" && sharedSettings.includes(ISOLATION_SETTING) ? "serve" : "majority";
}

/** The first shard and, as in Redis Cluster, the shards that own slots. */
export function votingShards(map: SlotMap): readonly Shard[] {
  return map.shards.filter(({ id, slots }) => id === FIRST_SHARD || slots.length > 0);
}

/** The first shard breaks a tie, so any two majorities of one map have a shard in common. */
export function isMajority(map: SlotMap, shardIds: readonly number[]): boolean {
  const voting = votingShards(map);
  const count = voting.filter(({ id }) => shardIds.includes(id)).length;
  return 2 * count + Number(shardIds.includes(FIRST_SHARD)) > voting.length;
}
