/** Chooses where to split a page (a B+ tree node) that has become too long. */
import { NO_BYTES, type ByteRange } from "../entries/ports.ts";
import { innerCount, innerEnd, INNER_HEAD_BYTES, type InnerChild } from "./inner-page.ts";
import { endAt, lengthAt, startAt, stringBytes, writeString } from "./prefixed.ts";
import type { TreePath } from "./tree-path.ts";
import { NARROW_CONTENT_BYTES_MAX } from "../entries/entry-layout.ts";
import { PAGE_ID_BYTES, type TreeShape } from "./tree-root.ts";
import type { Pages } from "./pages.ts";

/** Where an element was added. A tree that grows only at one end keeps its pages full. */
export type Growth = "start" | "middle" | "end";

interface Cut {
  /** The number of bytes and of elements before the split. */
  readonly offset: number;
  readonly place: number;
  /** The offsets in the leaf's buffer of the elements on either side of the split. */
  readonly before: number;
  readonly behind: number;
}

export interface InnerCut {
  readonly offset: number;
  readonly countBefore: number;
  readonly countBehind: number;
  /** A copy, which stays valid when the page changes. */
  readonly separator: Buffer;
}

/**
 * Splits in the middle. If the tree grew at one end, only the new element is split off, because further ones will probably follow it. The
 * current leaf must have at least two elements.
 */
export function leafCut(path: TreePath, length: number, growth: Growth): Cut {
  const start = path.leafStart;
  const { buffer } = path;
  const placeMax = growth === "start" ? 1 : path.leafCount - 1;
  const offsetWanted = growth === "end" ? length : length / 2;
  let before = start;
  let at = path.behind(buffer, start);
  let place = 1;
  while (place < placeMax && at - start < offsetWanted) {
    before = at;
    at = path.behind(buffer, at);
    place += 1;
  }
  return { offset: at - start, place, before, behind: at };
}

/** Chooses a split between the children of an inner page. Returns null if it has fewer than three. */
export function innerCut(buffer: Buffer, growth: Growth): InnerCut | null {
  const end = buffer.length;
  const second = innerEnd(buffer, 0);
  if (second >= end || innerEnd(buffer, second) >= end) return null;
  let at = second;
  if (growth !== "start") {
    const wanted = growth === "end" ? end : end / 2;
    while (at < wanted && innerEnd(buffer, at) < end) at = innerEnd(buffer, at);
    // The last child's separator fills more than half of the page.
    if (growth === "middle" && at < wanted) at = second;
  }
  const prefix = at + INNER_HEAD_BYTES;
  const separator = Buffer.from(buffer.subarray(startAt(buffer, prefix), endAt(buffer, prefix)));
  return {
    offset: at,
    countBefore: sum(buffer, 0, at),
    countBehind: sum(buffer, at, end),
    separator,
  };
}

/** Returns a copy of the shortest separator that is above the left key and not above the right key. */
export function separatorBetween(buffer: Buffer, before: number, behind: number): Buffer {
  return separatorOf(
    { buffer, start: startAt(buffer, before), end: endAt(buffer, before) },
    { buffer, start: startAt(buffer, behind), end: endAt(buffer, behind) },
  );
}

/** Like `separatorBetween`, for keys in different buffers. */
function separatorOf(before: ByteRange, behind: ByteRange): Buffer {
  const lengthMax = Math.min(before.end - before.start, behind.end - behind.start);
  let same = 0;
  while (
    same < lengthMax &&
    before.buffer[before.start + same] === behind.buffer[behind.start + same]
  ) {
    same += 1;
  }
  return Buffer.from(behind.buffer.subarray(behind.start, behind.start + same + 1));
}

/** The number of elements below the children in `[start, end)`. */
function sum(buffer: Buffer, start: number, end: number): number {
  let count = 0;
  for (let at = start; at < end; at = innerEnd(buffer, at)) count += innerCount(buffer, at);
  return count;
}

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

export function growthAt(rank: number, count: number): Growth {
  if (rank === count) return "end";
  return rank === 0 ? "start" : "middle";
}

/** Writes a new element into a leaf page of a B+ tree that is ordered by key. */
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
