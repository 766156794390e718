/**
 * Decides whether snapshots of several shards can be restored together. The first shard (`FIRST_SHARD`) owns the slot
 * map, the users and the shared definitions; the other shards copy them.
 */
import { coversEverySlotOnce } from "../../cluster/shards/all-shards-query.ts";
import { isReceiving, isSending } from "../../engine/shards/shard-state.ts";
import { FIRST_SHARD, hasEnded, isRepairing, shardOf } from "../../engine/shards/slot-map.ts";
import { formatSlots } from "../../engine/shards/slots.ts";
import type { ShardFacts } from "../export/state-head.ts";

/** Returns null if every slot is in exactly one snapshot and no shard's snapshot is ahead of the first shard's. */
export function shardSetProblem(parts: readonly ShardFacts[]): string | null {
  const first = parts.find(({ record }) => record.id === FIRST_SHARD);
  if (first === undefined) return "the first shard is missing";
  const { map } = first.record;
  if (map.moves.length > 0) return "slots are being moved";
  if (isRepairing(map) || parts.some(({ record }) => record.repair !== undefined)) {
    return "the shards are settling who owns which slots";
  }
  for (const { record, aclRevision } of parts) {
    const { id, owned, outgoing, incoming } = record;
    if (record.map.lineage !== map.lineage) return `shard ${id} belongs to another cluster`;
    if (isSending(outgoing) || isReceiving(incoming)) return `shard ${id} is moving slots`;
    if (formatSlots(owned) !== formatSlots(shardOf(map, id)?.slots ?? [])) {
      return `shard ${id} owns other slots than the slot map says`;
    }
    // If this shard is ahead, the restored first shard would assign the same revisions and move IDs to different
    // changes.
    const isAhead =
      record.map.revision > map.revision ||
      record.definitionsRevision > first.record.definitionsRevision ||
      aclRevision > first.aclRevision ||
      [outgoing, incoming].some((move) => move !== null && !hasEnded(map, move.moveId));
    if (isAhead) return `shard ${id} has changes that the first shard's snapshot lacks`;
  }
  const records = parts.map(({ record }) => record);
  return coversEverySlotOnce(records) ? null : "the shards do not cover every slot exactly once";
}
