/**
 * A 128-bit hash of a set of entries that does not depend on their order: each entry is hashed by itself, the hashes are
 * added modulo 2^128. It finds replicas that differ by a bug, not by an adversary.
 */
import { STUB_BYTES } from "./cold-stub.ts";
import type { EntryStore } from "./entry-store.ts";
import { HASHED_COLD, LaneHash } from "./lane-hash.ts";
import type { Store } from "./store.ts";

export function stateHashOf(stores: readonly Store[]): string {
  const hash = new StateHash();
  for (const { index, entries } of stores) {
    index.walk(0, Infinity, (ref) => {
      hash.add(entries, ref);
      return true;
    });
  }
  return hash.hex();
}

class StateHash {
  readonly #hash: LaneHash = new LaneHash();

  /** Adds database, type, encoding, expiry, key and value of an entry. The stub stands for a cold value. */
  add(entries: EntryStore, ref: number): void {
    const keyLength = entries.keyLength(ref);
    const isCold = entries.wide.isCold(ref);
    const valueLength = isCold ? STUB_BYTES : entries.valueLength(ref);
    const kind =
      entries.typeByte(ref) | (entries.databaseOf(ref) << 8) | (isCold ? HASHED_COLD : 0);
    this.#hash.begin(kind, keyLength, valueLength, entries.expireAtMs(ref));
    this.#absorbBytes(entries.keyBuffer(ref), entries.keyStart(ref), keyLength);
    if (isCold)
      this.#absorbBytes(entries.keyBuffer(ref), entries.keyStart(ref) + keyLength, valueLength);
    else this.#absorbBytes(entries.valueBuffer(ref), entries.valueStart(ref), valueLength);
    this.#hash.finish();
  }

  /** 32 hex digits. */
  hex(): string {
    return this.#hash.hex();
  }

  #absorbBytes(buffer: Uint8Array, start: number, length: number): void {
    const wordsEnd = start + (length & ~3);
    let at = start;
    for (; at < wordsEnd; at += 4) {
      this.#hash.absorb(
        buffer[at] | (buffer[at + 1] << 8) | (buffer[at + 2] << 16) | (buffer[at + 3] << 24),
      );
    }
    let rest = 0;
    for (let shift = 0; at < start + length; at += 1, shift += 8) {
      rest |= buffer[at] << shift;
    }
    this.#hash.absorb(rest);
  }
}
