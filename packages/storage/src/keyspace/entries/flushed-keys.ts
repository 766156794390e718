/**
 * The keys that FLUSHDB ASYNC has moved to hidden databases, which clients cannot select, and their removal in small
 * steps. They are part of the replicated state and of snapshots, and each step depends only on that state. So all
 * replicas free the same memory at the same log position.
 */
import { DATABASES, PARTITIONS } from "./entry-layout.ts";
import type { LiveEntries } from "./live-entries.ts";
import type { EntryRef } from "./ports.ts";

/** One step frees about this many keys at most, and fewer where it has to pass many keys of other databases to find them. */
export const FREED_KEYS_PER_STEP = 500;
const PASSED_KEYS_PER_STEP = 8192;

const HIDDEN = Array.from({ length: PARTITIONS - DATABASES }, (_, at) => DATABASES + at);

export class FlushedKeys {
  count = 0;
  /** The number of flushed keys with an expiry. */
  volatileCount = 0;
  readonly #live: LiveEntries;
  /** For each hidden database, a hash below which it has no keys. It only saves time, so snapshots do not need it. */
  readonly #fromHash = new Map<number, number>();

  constructor(live: LiveEntries) {
    this.#live = live;
  }

  /** A hidden database without keys, if there is one. */
  emptyDatabase(): number | undefined {
    return HIDDEN.find((database) => this.#live.store.index.sizeOf(database) === 0);
  }

  /** To be called whenever hidden databases have gained or lost keys. */
  recount(): void {
    const { index, volatile } = this.#live.store;
    this.count = this.volatileCount = 0;
    for (const database of HIDDEN) {
      this.count += index.sizeOf(database);
      this.volatileCount += volatile.countOf(database);
      if (index.sizeOf(database) === 0) this.#fromHash.delete(database);
    }
  }

  /** Frees the first keys of the first hidden database that has any. */
  freeSome(): void {
    const { index, entries } = this.#live.store;
    const database = HIDDEN.find((hidden) => index.sizeOf(hidden) > 0);
    if (database === undefined) return;
    const size = index.sizeOf(database);
    const withinReach = Math.ceil((PASSED_KEYS_PER_STEP * size) / index.size);
    const wanted = Math.min(size, withinReach, FREED_KEYS_PER_STEP);
    const found: EntryRef[] = [];
    const nextHash = index.walk(this.#fromHash.get(database) ?? 0, Infinity, (ref) => {
      if (entries.databaseOf(ref) === database) found.push(ref);
      return found.length < wanted;
    });
    this.#fromHash.set(database, nextHash);
    for (const ref of found) this.#live.removeEntry(ref);
    this.recount();
  }
}
