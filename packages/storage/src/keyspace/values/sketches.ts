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

  /** Makes one of `length` zeros under `key`, in the place of what there is. Without expiry. */
  make(key: ByteRange, type: SketchType, length: number, nowMs: number): EntryRef {
    const made = this.#entries.make(key, type, length, nowMs);
    this.#clear(made, 0, length);
    return made;
  }

  /**
   * Makes it `length` bytes long and returns the entry, which may have moved: bytes are kept up to the smaller length, new ones are
   * zero. To be called before any write in place, also for the same length: a running snapshot saves the old image here.
   */
  resize(ref: EntryRef, length: number): EntryRef {
    const { live } = this.#entries;
    const oldLength = live.store.entries.valueLength(ref);
    const resized = live.resizeValue(ref, length);
    if (length > oldLength) this.#clear(resized, oldLength, length);
    return resized;
  }

  #clear(ref: EntryRef, from: number, to: number): void {
    const { entries } = this.#entries.live.store;
    const start = entries.valueStart(ref);
    entries.valueBuffer(ref).fill(0, start + from, start + to);
  }
}
