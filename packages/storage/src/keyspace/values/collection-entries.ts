/**
 * The state that all collection types share, with helpers to create, convert and remove a key's entry. A small collection is packed into
 * its key's entry. A large one is split into pages, which are tree nodes kept in a separate store.
 */
import { checkKeyLength } from "../entries/limit-checks.ts";
import type { LiveEntries } from "../entries/live-entries.ts";
import type { ByteRange, EntryRef } from "../entries/ports.ts";
import type { Pages } from "../pages/pages.ts";
import type { CollectionLimits } from "./collection-limits.ts";

/** The encoding is the high nibble of an entry's type byte. Encodings from 8 upward keep the elements in pages, outside the entry. */
export const ENCODING_PACKED = 1;
export const ENCODING_PAGED = 8;

export class CollectionEntries {
  readonly live: LiveEntries;
  readonly pages: Pages;
  readonly limits: CollectionLimits;

  constructor(live: LiveEntries, pages: Pages, limits: CollectionLimits) {
    this.live = live;
    this.pages = pages;
    this.limits = limits;
  }

  encoding(ref: EntryRef): number {
    return this.live.store.entries.typeByte(ref) >>> 4;
  }

  /** A view of the entry's value, which is valid until the entry changes. */
  bytesOf(ref: EntryRef): Buffer {
    const { entries } = this.live.store;
    const start = entries.valueStart(ref);
    return entries.valueBuffer(ref).subarray(start, start + entries.valueLength(ref));
  }

  /** Creates an entry with `length` uninitialized bytes and no expiry, replacing any existing entry of the key. */
  make(key: ByteRange, typeByte: number, length: number, nowMs: number): EntryRef {
    checkKeyLength(key.end - key.start);
    const { live } = this;
    const { store } = live;
    const hash = live.request.hash(key.buffer, key.start, key.end);
    const old = store.index.find(hash, key.buffer, key.start, key.end);
    live.announce(old, key.buffer, key.start, key.end, nowMs);
    if (old !== 0) live.epochs.preserve(store, old, hash);
    const made = live.make(typeByte, key.buffer, key.start, key.end, length, 0, nowMs);
    live.putInPlace(hash, old, made);
    return made;
  }

  /** Changes the value's type byte and length, and returns the entry. The caller rewrites the value. Its old pages are not freed. */
  reshape(ref: EntryRef, typeByte: number, length: number): EntryRef {
    const reshaped = this.live.resizeValue(ref, length);
    this.live.store.entries.setTypeByte(reshaped, typeByte);
    return reshaped;
  }

  /** Removes the key and releases its pages. */
  remove(ref: EntryRef): void {
    this.live.removeEntry(ref);
  }
}
