/** Writes a new element into a leaf page of a B+ tree that is ordered by key. */
import { NARROW_CONTENT_BYTES_MAX } from "../entries/entry-layout.ts";
import type { ByteRange } from "../entries/ports.ts";
import type { InnerChild } from "./inner-page.ts";
import { separatorOf } from "./leaf-cut.ts";
import { PAGE_ID_BYTES } from "./page-id.ts";
import type { Pages } from "./pages.ts";
import { lengthAt, startAt, stringBytes, writeString } from "./prefixed.ts";
import type { TreePath } from "./tree-path.ts";
import type { TreeShape } from "./tree-shape.ts";

const NO_BYTES = Buffer.alloc(0);

/** Whether the current leaf holds a single oversized element that is too long for a block of the arena. */
export function holdsOneLongElement(pages: Pages, at: TreePath, shape: TreeShape): boolean {
  if (at.leafCount !== 1) return false;
  const length = pages.live.store.entries.valueLength(at.leafRef);
  return PAGE_ID_BYTES + length > NARROW_CONTENT_BYTES_MAX && length > shape.leafBytesMax;
}

/**
 * Puts an element into a new leaf next to a leaf with one long element, and returns both. The long element is not copied, because one
 * ZADD can add and remove its neighbor thousands of times. Page numbers are part of the state hash, so they are the same as
 * after a split: the left leaf has the old number.
 */
export function addLeafBeside(
  pages: Pages,
  at: TreePath,
  key: ByteRange,
  value: ByteRange | null,
): [left: InnerChild, right: InnerChild] {
  const { buffer, leafStart, leafId } = at;
  const start = startAt(buffer, leafStart);
  const longKey = { buffer, start, end: start + lengthAt(buffer, leafStart) };
  const isBefore = at.offset === 0;
  const separator = isBefore ? separatorOf(key, longKey) : separatorOf(longKey, key);
  const bytes = stringBytes(key) + (value === null ? 0 : stringBytes(value));
  const rightId = isBefore ? pages.displace(leafId, bytes) : pages.make(bytes);
  const leaf = pages.find(isBefore ? leafId : rightId);
  const { entries } = pages.live.store;
  writeElement(entries.valueBuffer(leaf), entries.valueStart(leaf), key, value);
  return [
    { id: leafId, count: 1, separator: NO_BYTES },
    { id: rightId, count: 1, separator },
  ];
}

export function growthAt(rank: number, count: number): "start" | "middle" | "end" {
  if (rank === count) return "end";
  return rank === 0 ? "start" : "middle";
}

export function writeElement(
  buffer: Uint8Array,
  at: number,
  first: ByteRange,
  second: ByteRange | null,
): void {
  const behind = writeString(buffer, at, first);
  if (second !== null) {
    writeString(buffer, behind, second);
  }
}
