/**
 * Removes the keys that the leader has named for expiry or eviction. Each key is checked again at the entry's log position, so all nodes
 * remove the same keys.
 */
import type { Keyspace } from "@ferrite/storage";
import type { EvictionPolicy } from "../commands/setting-declarations.ts";
import { isVolatileOnly } from "../commands/memory-refusals.ts";
import { KeyEvent } from "../commands/key-event.ts";
import { BatchKind, type BatchReader } from "./batch.ts";
import type { KeyChanges } from "./key-changes.ts";
import { SlotState } from "../shards/shard-state.ts";
import { slotOf } from "../shards/slots.ts";
import type { BegunEntry } from "./begun-entry.ts";
import type { ReplicatedState } from "./replicated-state.ts";

/** How far an expiry entry has come, and how a step of it runs so that it can wait for the disk. */
interface ExpiryProgress {
  readonly begun: { ran: number };
  readonly attempt: (step: () => void) => void;
}

/** Applies a batch of kind "expiry" or "eviction" from the reader's position on. @throws ValueAwaited */
export function applyRemovals(machine: ReplicatedState, begun: BegunEntry): void {
  const { keyspace, changes, shards, timeMs, reader, listener } = machine;
  const progress = {
    begun,
    attempt: (step: () => void) => machine.atomic.runStep(machine.context, step),
  };
  const { maxMemoryPolicy: policy } = machine.settings.current;
  const isExpiry = reader.kind === BatchKind.Expiry;
  let evicted = 0;
  keyspace.database = reader.database;
  listener.removing?.(isExpiry ? "expire-cycle" : "eviction-cycle");
  try {
    if (isExpiry)
      applyExpiry(keyspace, reader, { timeMs: machine.expiryTimeMs, changes }, progress);
    else evicted = applyEviction(keyspace, reader, { policy, timeMs, changes, shards });
  } finally {
    listener.removing?.(null);
  }
  keyspace.database = 0;
  machine.imports.countEvicted(evicted);
  if (evicted > 0) listener.evicted?.(evicted);
}

/** Removes keys and hash fields that have expired at the entry's time, so a key that was rewritten meanwhile stays. */
export function applyExpiry(
  keyspace: Keyspace,
  reader: BatchReader,
  { timeMs, changes }: { readonly timeMs: number; readonly changes: KeyChanges },
  { begun, attempt }: ExpiryProgress,
): void {
  for (; reader.next(); begun.ran++) {
    const { buffer, recordStart, recordEnd } = reader;
    const living = keyspace.find(buffer, recordStart, recordEnd, timeMs);
    // The keyspace notifies `changes` itself, as it does when a write replaces an expired key.
    if (living === 0) keyspace.remove(buffer, recordStart, recordEnd, timeMs);
    else {
      attempt(() => {
        if (keyspace.hashes.sweep(living, timeMs) === 0) return;
        changes.changed(buffer, recordStart, recordEnd, KeyEvent.Hash, "hexpired");
        if (keyspace.hashes.isMissing)
          changes.happened(buffer, recordStart, recordEnd, KeyEvent.Generic, "del");
      });
    }
  }
}

/**
 * Removes the named keys if the current cluster-wide `policy` allows it, and returns their number. Each key also frees part of the memory
 * of deleted large collections; an entry without keys does only that.
 */
export function applyEviction(
  keyspace: Keyspace,
  reader: BatchReader,
  parts: Pick<ReplicatedState, "timeMs" | "changes" | "shards"> & {
    readonly policy: EvictionPolicy;
  },
): number {
  const { policy, timeMs, changes, shards } = parts;
  let removed = 0;
  keyspace.makeRoom();
  while (reader.next()) {
    keyspace.makeRoom();
    const { buffer, recordStart, recordEnd } = reader;
    const ref = keyspace.find(buffer, recordStart, recordEnd, timeMs);
    // A client may have removed the key's TTL since the leader chose it.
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
