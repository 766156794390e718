/** Chooses where to split a page (a B+ tree node) that has become too long. */
import type { ByteRange } from "../entries/ports.ts";
import { innerCount, innerEnd, INNER_HEAD_BYTES } from "./inner-page.ts";
import { lengthAt, startAt } from "./prefixed.ts";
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
    const children: number[] = [];
    for (let at = start; at < end; at = innerEnd(buffer, at)) children.push(at);
    if (children.length < 3) return null;
    const chosen = chooseChild(children, start + length / 2, growth);
    const at = children[chosen];
    const from = startAt(buffer, at + INNER_HEAD_BYTES);
    return {
      offset: at - start,
      countBefore: sum(buffer, children.slice(0, chosen)),
      countBehind: sum(buffer, children.slice(chosen)),
      separator: Buffer.from(buffer.subarray(from, from + lengthAt(buffer, at + INNER_HEAD_BYTES))),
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
  return Buffer.from(behind.buffer.subarray(behind.start, behind.start + same + 1));
}

function chooseChild(
  children: readonly number[],
  middle: number,
  growth: "start" | "middle" | "end",
): number {
  if (growth === "end") return children.length - 1;
  if (growth === "start") return 1;
  const chosen = children.findIndex((at) => at >= middle);
  return Math.min(Math.max(chosen, 1), children.length - 1);
}

function sum(buffer: Uint8Array, children: readonly number[]): number {
  return children.reduce((total, at) => total + innerCount(buffer, at), 0);
}
