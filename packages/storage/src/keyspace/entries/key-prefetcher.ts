/**
 * Prefetches the memory of keys that are about to be looked up. A lookup spends most of its time on two cache misses, for the slot and for
 * the entry. A short loop over many keys lets the CPU overlap those misses.
 *
 * Prefetching affects no result, so any bytes may be passed as a key.
 */
import type { CurrentRequest } from "./current-request.ts";
import type { LiveEntries } from "./live-entries.ts";

/** The batch size, small enough for the data to stay in the L1 cache until it is used. */
export const PREFETCHED_KEYS_MAX = 32;
/** A smaller keyspace fits in the CPU caches anyway. */
export const PREFETCHED_KEYSPACE_MIN = 4096;
/** Longer keys are skipped. A lookup may have to hash the key again, and for a long key that costs more than the prefetch saves. */
const KEY_BYTES_MAX = 128;

export class KeyPrefetcher {
  /** Accumulates the words that were read, so that the compiler cannot eliminate the reads. */
  sum = 0;
  readonly current: CurrentRequest;
  readonly #live: LiveEntries;
  readonly #hashes: Int32Array = new Int32Array(PREFETCHED_KEYS_MAX);
  readonly #refs: Uint32Array = new Uint32Array(PREFETCHED_KEYS_MAX);
  #count = 0;

  constructor(live: LiveEntries) {
    this.#live = live;
    this.current = live.request;
  }

  get isOfUse(): boolean {
    return this.#live.store.index.size >= PREFETCHED_KEYSPACE_MIN;
  }

  /** While this is true, `add` ignores keys until the next `fetch`. */
  get isFull(): boolean {
    return this.#count === PREFETCHED_KEYS_MAX;
  }

  /** Returns the key's hash, or -1 if the key was left out. */
  add(key: Uint8Array, start: number, end: number): number {
    if (this.isFull || end - start > KEY_BYTES_MAX) return -1;
    return (this.#hashes[this.#count++] = this.#live.hasher.hash(key, start, end));
  }

  /** Prefetches the added keys, and returns how many of their hashes have an entry. */
  fetch(): number {
    const { index, entries } = this.#live.store;
    const hashes = this.#hashes;
    const refs = this.#refs;
    const count = this.#count;
    this.#count = 0;
    let sum = 0;
    let found = 0;
    // The loops are separate because a mispredicted branch on data still being loaded would discard the later loads.
    for (let at = 0; at < count; at++) sum ^= index.hashAtHome(hashes[at]);
    for (let at = 0; at < count; at++) {
      const ref = index.firstOfHash(hashes[at]);
      if (ref !== 0) refs[found++] = ref;
    }
    for (let at = 0; at < found; at++) sum ^= entries.firstWords(refs[at]);
    this.sum = sum & 0xff;
    return found;
  }
}
