/**
 * Removes the keys that the leader has named for expiry or eviction. Each key is checked again at the entry's log position, so all nodes
 * remove the same keys.
 */
import { ValueType, type Keyspace } from "@ferrite/storage";
import type { EvictionPolicy } from "../commands/setting-declarations.ts";
import { isVolatileOnly } from "../commands/memory-refusals.ts";
import { KeyEvent } from "../commands/key-event.ts";
import { BatchKind, type BatchReader } from "./batch.ts";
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
  const { keyspace, reader, listener } = machine;
  const progress = {
    begun,
    attempt: (step: () => void) => machine.atomic.runStep(machine.context, step),
  };
  const isExpiry = reader.kind === BatchKind.Expiry;
  let evicted = 0;
  keyspace.database = reader.database;
  listener.removing?.(isExpiry ? "expire-cycle" : "eviction-cycle");
  try {
    if (isExpiry) applyExpiry(keyspace, reader, machine, progress);
    else evicted = applyEviction(keyspace, reader, machine);
  } finally {
    listener.removing?.(null);
  }
  keyspace.database = 0;
  if (evicted > 0) listener.evicted?.(evicted);
}

/** Removes keys, hash fields and set members that have expired at the entry's time, so a key that was rewritten meanwhile stays. */
export function applyExpiry(
  keyspace: Keyspace,
  reader: BatchReader,
  { timeMs, changes, imports }: Pick<ReplicatedState, "timeMs" | "changes" | "imports">,
  { begun, attempt }: ExpiryProgress,
): void {
  for (; reader.next(); begun.ran++) {
    const { buffer, recordStart, recordEnd } = reader;
    if (imports.keeps(timeMs, keyspace.database, buffer, recordStart, recordEnd)) continue;
    const living = keyspace.find(buffer, recordStart, recordEnd, timeMs);
    // The keyspace notifies `changes` itself, as it does when a write replaces an expired key.
    if (living === 0) keyspace.remove(buffer, recordStart, recordEnd, timeMs);
    else {
      attempt(() => {
        const isSet = keyspace.type(living) === ValueType.Set;
        if (keyspace.deadlines.sweep(living, timeMs) === 0) return;
        const kind = isSet ? KeyEvent.Set : KeyEvent.Hash;
        changes.changed(buffer, recordStart, recordEnd, kind, isSet ? "sexpired" : "hexpired");
        if (keyspace.find(buffer, recordStart, recordEnd, timeMs) === 0)
          changes.happened(buffer, recordStart, recordEnd, KeyEvent.Generic, "del");
      });
    }
  }
}

/**
 * Removes the named keys that the cluster's policy or that of their quota now allows, and returns their number. Each key also frees part of
 * the memory of deleted large collections; an entry without keys does only that.
 */
export function applyEviction(
  keyspace: Keyspace,
  reader: BatchReader,
  parts: Pick<ReplicatedState, "settings" | "imports" | "timeMs" | "changes" | "shards">,
): number {
  const { settings, imports, timeMs, changes, shards } = parts;
  const { database } = keyspace;
  let removed = 0;
  keyspace.makeRoom();
  while (reader.next()) {
    keyspace.makeRoom();
    const { buffer, recordStart, recordEnd } = reader;
    const ref = keyspace.find(buffer, recordStart, recordEnd, timeMs);
    if (ref !== 0 && keyspace.blessed.has(ref)) continue;
    // A client may have removed the key's TTL since the leader chose it.
    const isLasting = ref !== 0 && keyspace.expireAtMs(ref) === 0;
    const quota = settings.quotas.of(database, buffer, recordStart, recordEnd);
    const byCluster = evicts(settings.current.maxMemoryPolicy, isLasting);
    if (!byCluster && !evicts(quota?.policy ?? "noeviction", isLasting)) continue;
    const state = shards.isSharded ? shards.stateOf(slotOf(buffer, recordStart, recordEnd)) : null;
    if (state === SlotState.Frozen) continue;
    if (state === SlotState.Copying) {
      shards.onCopiedKeyChanged?.(buffer.toString("latin1", recordStart, recordEnd));
    }
    if (!keyspace.remove(buffer, recordStart, recordEnd, timeMs)) continue;
    removed++;
    if (quota !== undefined) quota.counts.evictedKeys++;
    imports.countEvicted(!byCluster, database, buffer, recordStart, recordEnd);
    changes.changed(buffer, recordStart, recordEnd, KeyEvent.Evicted, "evicted");
  }
  return removed;
}

function evicts(policy: EvictionPolicy, isLasting: boolean): boolean {
  return policy !== "noeviction" && !(isLasting && isVolatileOnly(policy));
}
