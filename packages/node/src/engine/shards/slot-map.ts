/**
 * The slot map: the shards, their members and slots, and the planned moves. The first shard's log holds it, and the other shards copy
 * it. It only routes requests and schedules moves; each shard's own log decides what that shard owns (shard-state.ts).
 */
import type { SlotRanges } from "./slots.ts";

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
  /** Of its Raft group. Null until the group has joined, and again after the first shard was restored from a backup. */
  readonly clusterId: string | null;
  readonly members: readonly ShardMember[];
  /** The index in the shard's log at which it had these members. */
  readonly membersIndex: number;
  /** Names of nodes that may bring a group as this shard. */
  readonly invited: readonly string[];
  readonly slots: SlotRanges;
  /** It is removed from the map once its slots have moved. */
  readonly isLeaving: boolean;
}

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
  /** The first is running, and the others wait for it. */
  readonly moves: readonly SlotMove[];
  /** The ID of the next move that is planned. */
  readonly nextMoveId: number;
  /** The number of slots in the current or latest plan. */
  readonly plannedSlots: number;
  /** The running move stops unless it is already decided. */
  readonly isCancelling: boolean;
  /** Why the latest plan stopped early, or null. */
  readonly failure: string | null;
  /** The highest value of the `shards` setting for which slots were divided. */
  readonly declaredCount: number;
  /** Cluster IDs of removed shards, which cannot join again. */
  readonly removed: readonly string[];
}

/** What an operator can ask for. */
export type ShardChange =
  /** Invites a group, by the names of its nodes. The first invitation makes an unsharded cluster the first shard. */
  | { readonly kind: "add"; readonly id: number; readonly names: readonly string[] }
  | { readonly kind: "rebalance" }
  | { readonly kind: "move"; readonly slots: SlotRanges; readonly to: number }
  | { readonly kind: "remove"; readonly id: number }
  | { readonly kind: "cancel" };

export function shardOf(map: SlotMap, id: number): Shard | undefined {
  return map.shards.find((shard) => shard.id === id);
}

/** The shards whose groups have joined. */
export function joinedShards(map: SlotMap): readonly Shard[] {
  return map.shards.filter(({ clusterId }) => clusterId !== null);
}

/** Whether the first shard has recorded the end of this move. */
export function hasEnded(map: SlotMap, moveId: number): boolean {
  return moveId < (map.moves.at(0)?.id ?? map.nextMoveId);
}
