/** Ways to measure the memory of an entry, including its share of the index. */
import { headerBytes, FLAG_EXPIRY, FLAG_WIDE, NARROW_CONTENT_BYTES_MAX } from "./entry-layout.ts";
import type { EntryStore } from "./entry-store.ts";
import { EXTERNAL_OVERHEAD_BYTES } from "./external-values.ts";
import { SHARE_BYTES_MAX, type HashIndex } from "./hash-index.ts";
import { CLASS_BYTES, sizeClassOf } from "./size-classes.ts";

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
  bytesOf: ({ entries, index }, ref) => residentBytes(entries, ref) + index.bytesPerEntry,
};

/** A size that is equal on all nodes with the same keys. */
export const agreedBytes: EntryMeasure = {
  isSampled: true,
  bytesOf: ({ entries }, ref) =>
    residentBytes(entries, ref) - entries.idleBytes(ref) + SHARE_BYTES_MAX,
};

export const exactBytes: EntryMeasure = { ...agreedBytes, isSampled: false };

/** A cold entry counts with the size that it would have in memory, so that no reply or cost depends on where a value is. */
function residentBytes(entries: EntryStore, ref: number): number {
  if (!entries.wide.isCold(ref)) return entries.entryBytes(ref);
  const flags = entries.hasExpiry(ref) ? FLAG_EXPIRY : 0;
  const keyBytes = entries.keyLength(ref);
  const valueBytes = entries.valueLength(ref);
  if (keyBytes + valueBytes <= NARROW_CONTENT_BYTES_MAX) {
    return CLASS_BYTES[sizeClassOf(headerBytes(flags) + keyBytes + valueBytes)];
  }
  const blockBytes = CLASS_BYTES[sizeClassOf(headerBytes(flags | FLAG_WIDE) + keyBytes)];
  return blockBytes + valueBytes + EXTERNAL_OVERHEAD_BYTES;
}
