/**
 * What the rooms of all collections work with: the entries of keys, the pages of what is large, the agreed limits. And what
 * each of them needs besides: making the entry of a key, changing what it holds, taking it away when nothing is left.
 */
import { checkKeyLength } from "../entries/limit-checks.ts";
import type { LiveEntries } from "../entries/live-entries.ts";
import type { ByteRange, EntryRef } from "../entries/ports.ts";
import type { Pages } from "../pages/pages.ts";
import type { CollectionLimits } from "./collection-limits.ts";

/** The high half of a type byte. From 8 on the value has pages of its own. */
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

  /** Makes the entry of a key with `length` undefined bytes, in the place of what there is, expired or not. Without expiry. */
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

  /** Gives the value `length` undefined bytes and another encoding, and returns the entry. Pages it had are not freed. */
  reshape(ref: EntryRef, typeByte: number, length: number): EntryRef {
    const reshaped = this.live.resizeValue(ref, length);
    this.live.store.entries.setTypeByte(reshaped, typeByte);
    return reshaped;
  }

  /** Takes the key away, with all that it has. */
  remove(ref: EntryRef): void {
    this.live.removeEntry(ref);
  }
}
