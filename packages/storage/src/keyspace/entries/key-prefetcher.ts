/**
 * Has the processor fetch the memory of keys that are about to be looked up. One lookup waits for memory twice, for its slot and then
 * for its entry, and that is most of its time; for many keys in a short loop the processor waits for all at once.
 *
 * It changes nothing, and nothing depends on it: any bytes may be given as a key.
 */
import type { CurrentRequest } from "./current-request.ts";
import type { LiveEntries } from "./live-entries.ts";

/** Fetched together: so many stay in the processor's nearest cache until they are used. */
export const PREFETCHED_KEYS_MAX = 32;
/** Fewer keys are in its caches anyhow. */
export const PREFETCHED_KEYSPACE_MIN = 4096;
/** A longer key may be hashed twice, which takes more than the prefetch saves. */
const KEY_BYTES_MAX = 128;

export class KeyPrefetcher {
  /** Of what was read. Kept, or the compiler would leave the reading out. */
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

  /** Until `fetch`, no more keys are taken. */
  get isFull(): boolean {
    return this.#count === PREFETCHED_KEYS_MAX;
  }

  /** Returns the key's hash, or -1 if the key was left out. */
  add(key: Uint8Array, start: number, end: number): number {
    if (this.isFull || end - start > KEY_BYTES_MAX) return -1;
    return (this.#hashes[this.#count++] = this.#live.hasher.hash(key, start, end));
  }

  /** Fetches what was added. Returns how many entries of their hashes it has found. */
  fetch(): number {
    const { index, entries } = this.#live.store;
    const hashes = this.#hashes;
    const refs = this.#refs;
    const count = this.#count;
    this.#count = 0;
    let sum = 0;
    let found = 0;
    // Loops of their own: at a branch that depends on what is being fetched, the processor would guess, and throw away what follows.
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
