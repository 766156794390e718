/** Chooses where to split a page (a B+ tree node) that has become too long. */
import { copyBytes } from "../entries/copy-bytes.ts";
import type { ByteRange } from "../entries/ports.ts";
import { innerCount, innerEnd, INNER_HEAD_BYTES } from "./inner-page.ts";
import { endAt, lengthAt, startAt } from "./prefixed.ts";
import type { TreePath } from "./tree-path.ts";

/** The keys on either side of a split. */
export interface KeysAtCut {
  readonly beforeStart: number;
  readonly beforeEnd: number;
  readonly behindStart: number;
  readonly behindEnd: number;
}

export interface Cut extends KeysAtCut {
  /** The number of bytes and of elements before the split. */
  readonly offset: number;
  readonly place: number;
}

export interface InnerCut {
  readonly offset: number;
  readonly countBefore: number;
  readonly countBehind: number;
  /** A copy, which stays valid when the page changes. */
  readonly separator: Buffer;
}

export class LeafCut {
  readonly #path: TreePath;

  constructor(path: TreePath) {
    this.#path = path;
  }

  /**
   * Splits in the middle. If the tree grew at one end, only the new element is split off, because further ones will probably follow it. The
   * current leaf must have at least two elements.
   */
  find(length: number, growth: "start" | "middle" | "end"): Cut {
    const path = this.#path;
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
    const beforeStart = startAt(buffer, before);
    const behindStart = startAt(buffer, at);
    return {
      offset: at - start,
      place,
      beforeStart,
      beforeEnd: beforeStart + lengthAt(buffer, before),
      behindStart,
      behindEnd: behindStart + lengthAt(buffer, at),
    };
  }

  /** Chooses a split between the children of an inner page. Returns null if it has fewer than three. */
  findInner(
    buffer: Buffer,
    start: number,
    length: number,
    growth: "start" | "middle" | "end",
  ): InnerCut | null {
    const end = start + length;
    const second = innerEnd(buffer, start);
    if (second >= end || innerEnd(buffer, second) >= end) return null;
    let at = second;
    if (growth !== "start") {
      const wanted = growth === "end" ? end : start + length / 2;
      while (at < wanted && innerEnd(buffer, at) < end) at = innerEnd(buffer, at);
      // The last child's separator fills more than half of the page.
      if (growth === "middle" && at < wanted) at = second;
    }
    const prefix = at + INNER_HEAD_BYTES;
    const separator = copyOf(buffer, startAt(buffer, prefix), endAt(buffer, prefix));
    return {
      offset: at - start,
      countBefore: sum(buffer, start, at),
      countBehind: sum(buffer, at, end),
      separator,
    };
  }
}

/** Returns a copy of the shortest separator that is above the left key and not above the right key. */
export function separatorBetween(buffer: Buffer, cut: KeysAtCut): Buffer {
  return separatorOf(
    { buffer, start: cut.beforeStart, end: cut.beforeEnd },
    { buffer, start: cut.behindStart, end: cut.behindEnd },
  );
}

/** Like `separatorBetween`, for keys in different buffers. */
export function separatorOf(before: ByteRange, behind: ByteRange): Buffer {
  const lengthMax = Math.min(before.end - before.start, behind.end - behind.start);
  let same = 0;
  while (
    same < lengthMax &&
    before.buffer[before.start + same] === behind.buffer[behind.start + same]
  ) {
    same += 1;
  }
  return copyOf(behind.buffer, behind.start, behind.start + same + 1);
}

/** The number of elements below the children in `[start, end)`. */
function sum(buffer: Buffer, start: number, end: number): number {
  let count = 0;
  for (let at = start; at < end; at = innerEnd(buffer, at)) count += innerCount(buffer, at);
  return count;
}

function copyOf(bytes: Uint8Array, start: number, end: number): Buffer {
  const copy = Buffer.allocUnsafe(end - start);
  copyBytes(bytes, start, end, copy, 0);
  return copy;
}
