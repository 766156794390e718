/**
 * Keys that the leader has named for removal: because their time was up, or because memory is short. What they are like at the
 * entry's place in the log decides, so that all nodes remove the same.
 */
import type { Keyspace } from "@ferrite/storage";
import type { EvictionPolicy } from "../commands/agreed-settings.ts";
import { isVolatileOnly } from "../commands/memory-refusals.ts";
import { KeyEvent } from "../commands/key-event.ts";
import type { BatchReader } from "./batch.ts";
import type { KeyChanges } from "./key-changes.ts";
import { SlotState, type ShardState } from "../shards/shard-state.ts";
import { slotOf } from "../shards/slots.ts";

/**
 * Removes keys, and fields of hashes, that have expired at the entry's time: what was written again meanwhile stays. Each entry also frees some of
 * what is left of large collections.
 */
export function applyExpiry(
  keyspace: Keyspace,
  reader: BatchReader,
  { timeMs, changes }: { readonly timeMs: number; readonly changes: KeyChanges },
): void {
  keyspace.makeRoom();
  while (reader.next()) {
    const { buffer, recordStart, recordEnd } = reader;
    const living = keyspace.find(buffer, recordStart, recordEnd, timeMs);
    if (living !== 0) {
      if (keyspace.hashes.sweep(living, timeMs) === 0) continue;
      changes.changed(buffer, recordStart, recordEnd, KeyEvent.Hash, "hexpired");
      if (!keyspace.hashes.isMissing) continue;
      changes.happened(buffer, recordStart, recordEnd, KeyEvent.Generic, "del");
      continue;
    }
    // It tells `changes` itself, as it does when a write takes the place of an expired key.
    keyspace.remove(buffer, recordStart, recordEnd, timeMs);
  }
}

/**
 * Removes keys that `policy`, which the cluster has agreed on by now, lets go. Each of them also frees some of what is left of
 * large collections; an entry without keys does only that. Returns how many are gone.
 */
export function applyEviction(
  keyspace: Keyspace,
  reader: BatchReader,
  {
    policy,
    timeMs,
    changes,
    shards,
  }: {
    readonly policy: EvictionPolicy;
    readonly timeMs: number;
    readonly changes: KeyChanges;
    readonly shards: ShardState;
  },
): number {
  let removed = 0;
  keyspace.makeRoom();
  while (reader.next()) {
    keyspace.makeRoom();
    const { buffer, recordStart, recordEnd } = reader;
    const ref = keyspace.find(buffer, recordStart, recordEnd, timeMs);
    // Somebody may have made it a key that stays.
    const stays = ref !== 0 && isVolatileOnly(policy) && keyspace.expireAtMs(ref) === 0;
    if (policy === "noeviction" || stays) continue;
    const state = shards.isSharded ? shards.stateOf(slotOf(buffer, recordStart, recordEnd)) : null;
    if (state === SlotState.Frozen) continue;
    if (state === SlotState.Copying) {
      shards.onCopiedKeyChanged?.(buffer.toString("latin1", recordStart, recordEnd));
    }
    if (!keyspace.remove(buffer, recordStart, recordEnd, timeMs)) continue;
    removed++;
    changes.changed(buffer, recordStart, recordEnd, KeyEvent.Evicted, "evicted");
  }
  return removed;
}
