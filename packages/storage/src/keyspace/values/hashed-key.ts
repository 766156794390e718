/**
 * The tree key of a field or member in a large collection: its big-endian hash, followed by its bytes. The keyspace's seeded hash gives the
 * same order on every node, and spreads keys evenly whatever clients choose.
 */
import type { Hasher } from "../entries/hash.ts";
import { PrefixedKey } from "./prefixed-key.ts";

export const HASH_PREFIX_BYTES = 4;

/** The hash with which a key begins. */
export function hashAt(key: Uint8Array, at: number): number {
  return (key[at] << 24) | (key[at + 1] << 16) | (key[at + 2] << 8) | key[at + 3];
}

export function writeHash(key: Uint8Array, at: number, hash: number): void {
  key[at] = hash >>> 24;
  key[at + 1] = hash >>> 16;
  key[at + 2] = hash >>> 8;
  key[at + 3] = hash;
}

/** A reusable buffer, which each `set` overwrites. */
export class HashedKey extends PrefixedKey {
  readonly #hasher: Hasher;

  constructor(hasher: Hasher) {
    super(HASH_PREFIX_BYTES);
    this.#hasher = hasher;
  }

  /** Takes a copy of the field or member. */
  set(bytes: Uint8Array, start: number, end: number): this {
    return this.setHashed(this.#hasher.hash(bytes, start, end), bytes, start, end);
  }

  /** Like `set`, with a precomputed hash. */
  setHashed(hash: number, bytes: Uint8Array, start: number, end: number): this {
    this.copy(bytes, start, end);
    writeHash(this.buffer, 0, hash);
    return this;
  }
}
