/**
 * Probabilistic structures and JSON documents: a value is bytes that only the commands of its type understand. They are stored like
 * those of a string, and are read and written in place.
 */
import type { ByteRange, EntryRef } from "../entries/ports.ts";
import type { CollectionEntries } from "./collection-entries.ts";
import type { ValueType } from "./value-type.ts";

export type SketchType = Extract<ValueType, 6 | 7 | 8 | 9 | 10 | 12>;

export class Sketches {
  readonly #entries: CollectionEntries;

  constructor(entries: CollectionEntries) {
    this.#entries = entries;
  }

  /** Replaces the key's value with `length` zero bytes and no expiry. */
  make(key: ByteRange, type: SketchType, length: number, nowMs: number): EntryRef {
    const made = this.#entries.make(key, type, length, nowMs);
    this.#clear(made, 0, length);
    return made;
  }

  /**
   * Resizes the value, padding it with zeros, and returns the entry, which may have moved. Call it before any write in place, even with an
   * unchanged length, so that a running snapshot can save the old image. See `KeyspaceApi.resizeString` for `from` and `to`.
   */
  resize(ref: EntryRef, length: number, from?: number, to?: number): EntryRef {
    const { live } = this.#entries;
    const oldLength = live.store.entries.valueLength(ref);
    const resized = live.resizeValue(ref, length, from, to);
    if (length > oldLength) this.#clear(resized, oldLength, length);
    return resized;
  }

  #clear(ref: EntryRef, from: number, to: number): void {
    const { entries } = this.#entries.live.store;
    const start = entries.valueStart(ref);
    entries.valueBuffer(ref).fill(0, start + from, start + to);
  }
}
