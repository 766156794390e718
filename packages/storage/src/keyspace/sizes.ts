/** The sizes from which the cost of a request is computed. Apply depends on them, so they are equal on all replicas. */
import { agreedBytes, exactBytes, heldBytes, type EntryMeasure } from "./entries/store.ts";
import { SHARE_BYTES_MAX } from "./entries/hash-index.ts";
import { HAS_PAGES, type LiveEntries } from "./entries/live-entries.ts";
import type { EntryRef } from "./entries/ports.ts";
import type { Pages } from "./pages/pages.ts";
import type { PagedValue } from "./values/collection-entries.ts";

export class Sizes {
  /** The owner of replicated state outside the keyspace that counts as data, such as compiled scripts. */
  extra: { readonly countedBytes: number } = { countedBytes: 0 };
  readonly #live: LiveEntries;
  readonly #pages: Pages;
  readonly #pagedOf: (ref: EntryRef) => PagedValue;

  constructor(live: LiveEntries, pages: Pages, pagedOf: (ref: EntryRef) => PagedValue) {
    this.#live = live;
    this.#pages = pages;
    this.#pagedOf = pagedOf;
  }

  get extraBytes(): number {
    return this.extra.countedBytes;
  }

  /** About `Keyspace.dataBytes`, without the parts that depend on a node's history. */
  get totalBytes(): number {
    return totalBytesOf(this.#live) + totalBytesOf(this.#pages.live) + this.extraBytes;
  }

  /**
   * Counts the bytes of new pages (B+ tree nodes) and the bytes moved inside long values. Only its increase per command
   * is equal on all replicas.
   */
  get writtenBytes(): number {
    return this.#pages.madeBytes + this.#pages.live.splicedBytes + this.#live.splicedBytes;
  }

  /** The size of an entry. Unlike `sampledBytes` it misses no long element, but it visits every page. */
  exactBytes(ref: EntryRef): number {
    return this.#bytes(ref, exactBytes);
  }

  /** See `Keyspace.entryBytes`. */
  sampledBytes(ref: EntryRef, isAgreed: boolean): number {
    return this.#bytes(ref, isAgreed ? agreedBytes : heldBytes);
  }

  /** The part of an entry's size that is in its pages. */
  pageBytes(ref: EntryRef, measure: EntryMeasure = exactBytes): number {
    const hasPages = (this.#live.store.entries.typeByte(ref) & HAS_PAGES) !== 0;
    return hasPages ? this.#pagedOf(ref).bytes(ref, measure) : 0;
  }

  #bytes(ref: EntryRef, measure: EntryMeasure): number {
    return Math.round(measure.bytesOf(this.#live.store, ref)) + this.pageBytes(ref, measure);
  }
}

export function totalBytesOf({ store: { entries, index } }: LiveEntries): number {
  const { arena, external } = entries;
  return arena.blockBytes + external.usedBytes - external.idleBytes + index.size * SHARE_BYTES_MAX;
}
