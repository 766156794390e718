/** Plans the moves that divide the slots evenly. */
import { joinedShards, type PlannedMove, type SlotMap } from "./slot-map.ts";
import {
  commonSlots,
  countSlots,
  lastSlots,
  SLOT_COUNT,
  withoutSlots,
  type SlotRanges,
} from "./slots.ts";

/**
 * Each move scans its source's keys once, and starts over after a failover. Larger moves need fewer scans, but repeat
 * more work.
 */
export const MOVE_SLOTS_MAX = 1024;

/** The fewest slots that must move so that all shards have equally many, except those that leave. */
export function planRebalance(map: SlotMap, leavingId: number | null = null): PlannedMove[] {
  const shards = joinedShards(map).map(({ id, slots, isLeaving }) => ({
    id,
    slots,
    stays: !isLeaving && id !== leavingId,
    surplus: countSlots(slots),
  }));
  const staying = shards.filter(({ stays }) => stays).toSorted((a, b) => b.surplus - a.surplus);
  for (const [rank, shard] of staying.entries()) {
    shard.surplus -= Math.ceil((SLOT_COUNT - rank) / staying.length);
  }
  const moves: PlannedMove[] = [];
  // Each source gives away its highest slots first, so visit the targets in descending order of ID.
  for (const target of shards.toReversed()) {
    for (const source of shards) {
      const count = Math.min(source.surplus, -target.surplus);
      if (count <= 0) continue;
      const slots = lastSlots(source.slots, count);
      source.slots = withoutSlots(source.slots, slots);
      source.surplus -= count;
      target.surplus += count;
      moves.push(...split(source.id, target.id, slots));
    }
  }
  return moves;
}

/** The moves that bring these slots to one shard. */
export function planMove(map: SlotMap, slots: SlotRanges, to: number): PlannedMove[] {
  return map.shards
    .filter(({ id }) => id !== to)
    .flatMap((source) => split(source.id, to, commonSlots(source.slots, slots)));
}

/** Orders the moves so that those between different pairs of shards are next to each other, and therefore run together. */
export function inRounds(moves: readonly PlannedMove[]): PlannedMove[] {
  const ordered: PlannedMove[] = [];
  for (let left = moves; left.length > 0;) {
    const busy = new Set<number>();
    left = left.filter((move) => {
      if (busy.has(move.from) || busy.has(move.to)) return true;
      busy.add(move.from).add(move.to);
      ordered.push(move);
      return false;
    });
  }
  return ordered;
}

function split(from: number, to: number, all: SlotRanges): PlannedMove[] {
  const moves: PlannedMove[] = [];
  for (let left = all; left.length > 0;) {
    const slots = lastSlots(left, MOVE_SLOTS_MAX);
    moves.push({ from, to, slots });
    left = withoutSlots(left, slots);
  }
  return moves;
}
