/** Ways to measure the memory of an entry, including its share of the index. */
import type { EntryStore } from "./entry-store.ts";
import { SHARE_BYTES_MAX, type HashIndex } from "./hash-index.ts";

export interface EntryMeasure {
  /** Whether a large collection is estimated from a few of its pages (B-tree nodes). */
  readonly isSampled: boolean;
  readonly bytesOf: (
    store: { readonly entries: EntryStore; readonly index: HashIndex },
    ref: number,
  ) => number;
}

/** The actual size on this node. The index's load and a value's spare capacity depend on the node's history. */
export const heldBytes: EntryMeasure = {
  isSampled: true,
  bytesOf: ({ entries, index }, ref) => entries.entryBytes(ref) + index.bytesPerEntry,
};

/** A size that is equal on all nodes with the same keys. */
export const agreedBytes: EntryMeasure = {
  isSampled: true,
  bytesOf: ({ entries }, ref) => entries.entryBytes(ref) - entries.idleBytes(ref) + SHARE_BYTES_MAX,
};

export const exactBytes: EntryMeasure = { ...agreedBytes, isSampled: false };
