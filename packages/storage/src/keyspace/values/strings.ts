/** Values that are plain bytes to the keyspace: strings, probabilistic structures and JSON documents. */
import type { EntryRef, ByteRange } from "../entries/ports.ts";
import { ValueType } from "./value-type.ts";
import {
  ENCODING_RAW,
  checkExpiry,
  checkKeyLength,
  checkValueLength,
} from "../entries/entry-layout.ts";
import type { LiveEntries } from "../entries/live-entries.ts";
import { copyWords, WORD_COPY_BYTES_MAX } from "../entries/copy-bytes.ts";
import type { CollectionEntries } from "./collection-entries.ts";

export const STRING_TYPE_BYTE: number = (ENCODING_RAW << 4) | ValueType.String;
/** A string that was modified in place. Redis reports its OBJECT ENCODING as "raw" regardless of its length. */
export const CHANGED_STRING_TYPE_BYTE: number = (1 << 4) | ValueType.String;
/** The `expireAtMs` argument that keeps the expiry of an unexpired entry. */
const KEEP_EXPIRY = -1;

/** Strings: values that are plain bytes. */
export class Strings {
  readonly #live: LiveEntries;

  constructor(live: LiveEntries) {
    this.#live = live;
  }

  /** See Keyspace.setString. */
  // eslint-disable-next-line max-params -- on the hot path: no objects.
  set(
    key: Uint8Array,
    keyStart: number,
    keyEnd: number,
    value: Uint8Array,
    valueStart: number,
    valueEnd: number,
    expireAtMs: number,
    nowMs: number,
  ): EntryRef {
    const live = this.#live;
    const store = live.store;
    const entries = store.entries;
    const valueLength = valueEnd - valueStart;
    const hash = live.request.hash(key, keyStart, keyEnd);
    const old = store.index.find(hash, key, keyStart, keyEnd);
    let expiry = expireAtMs;
    if (expiry === KEEP_EXPIRY) {
      expiry = old === 0 || entries.isExpired(old, nowMs) ? 0 : entries.expireAtMs(old);
    }
    if (expiry !== 0) {
      checkExpiry(expiry);
    }
    const expires = old !== 0 && entries.hasExpiry(old);
    if (old === 0 || expires) {
      checkKeyLength(keyEnd - keyStart);
      live.announce(old, key, keyStart, keyEnd, nowMs);
    } else live.replacedTypeByte = entries.typeByte(old);
    if (old !== 0) {
      live.epochs.preserve(store, old, hash);
      const sameShape = entries.typeByte(old) === STRING_TYPE_BYTE && expires === (expiry !== 0);
      if (
        sameShape &&
        (entries.tryReplaceNarrow(old, valueLength) || this.#fitsWide(old, valueLength))
      ) {
        entries.setAccessClock(old, live.access.use(entries.accessClock(old), nowMs));
        if (expiry !== 0) {
          entries.setExpireAtMs(old, expiry);
          store.volatile.set(entries.volatilePlace(old), old, expiry);
        }
        this.#write(old, value, valueStart, valueEnd);
        return old;
      }
    }
    checkValueLength(valueLength);
    const made = live.make(STRING_TYPE_BYTE, key, keyStart, keyEnd, valueLength, expiry, nowMs);
    this.#write(made, value, valueStart, valueEnd);
    live.putInPlace(hash, old, made);
    if (old !== 0) entries.setAccessClock(made, live.access.use(entries.accessClock(made), nowMs));
    return made;
  }

  /** Whether a long value can be overwritten in place. The lengths must be equal, so that the entry is the same as a new one. */
  #fitsWide(ref: EntryRef, valueLength: number): boolean {
    const { store, epochs } = this.#live;
    const { entries } = store;
    if (!entries.isWide(ref) || entries.valueLength(ref) !== valueLength) return false;
    if (entries.wide.isCold(ref)) return false;
    const buffer = entries.valueBuffer(ref);
    return buffer.length === valueLength && epochs.mayChange(buffer);
  }

  #write(ref: EntryRef, value: Uint8Array, start: number, end: number): void {
    const { store, request } = this.#live;
    const { entries } = store;
    const isShort = end - start <= WORD_COPY_BYTES_MAX && !entries.isWide(ref);
    const words = isShort ? request.wordsOf(value) : null;
    if (words !== null)
      copyWords(words, start, end - start, entries.arena.viewOf(ref), entries.valueStart(ref));
    else if (value.length > 0) entries.writeValue(ref, value, start, end);
  }
}

export type SketchType = Extract<ValueType, 6 | 7 | 8 | 9 | 10 | 12>;

/**
 * Probabilistic structures and JSON documents: a value is bytes that only the commands of its type understand. They are stored like
 * those of a string, and are read and written in place.
 */
export class Sketches {
  readonly #entries: CollectionEntries;

  constructor(entries: CollectionEntries) {
    this.#entries = entries;
  }

  /** Replaces the key's value with `length` zero bytes and no expiry. */
  make(key: ByteRange, type: SketchType, length: number, nowMs: number): EntryRef {
    const made = this.#entries.make(key, type, length, nowMs);
    const { entries } = this.#entries.live.store;
    const start = entries.valueStart(made);
    entries.valueBuffer(made).fill(0, start, start + length);
    return made;
  }

  /**
   * Resizes the value, padding it with zeros, and returns the entry, which may have moved. Call it before any write in place, even with an
   * unchanged length, so that a running snapshot can save the old image. See `Keyspace.resizeString` for `from` and `to`.
   */
  resize(ref: EntryRef, length: number, from?: number, to?: number): EntryRef {
    return resizePadded(this.#entries.live, ref, length, from, to);
  }
}

/** `LiveEntries.resizeValue` that fills the new bytes with zeros. */
export function resizePadded(
  live: LiveEntries,
  ref: EntryRef,
  length: number,
  from?: number,
  to?: number,
): EntryRef {
  const { entries } = live.store;
  const oldLength = entries.valueLength(ref);
  const moved = live.resizeValue(ref, length, from, to);
  if (length > oldLength) {
    const start = entries.valueStart(moved);
    entries.valueBuffer(moved).fill(0, start + oldLength, start + length);
  }
  return moved;
}
