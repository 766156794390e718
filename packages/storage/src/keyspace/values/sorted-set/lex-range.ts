/** Lexicographic ranges of members (ZRANGEBYLEX). */
import type { ByteRange } from "../../entries/ports.ts";
import { compareBytes } from "../../pages/byte-order.ts";

export interface LexBound extends ByteRange {
  /** -1 sorts before all members and 1 after them. In both cases the bytes are ignored. */
  readonly infinity: -1 | 0 | 1;
  readonly isExclusive: boolean;
}

export interface LexRange {
  readonly min: LexBound;
  readonly max: LexBound;
}

export function isAboveMin(min: LexBound, bytes: Uint8Array, start: number, end: number): boolean {
  const order = compareToBound(min, bytes, start, end);
  return order > 0 || (order === 0 && !min.isExclusive);
}

export function isBelowMax(max: LexBound, bytes: Uint8Array, start: number, end: number): boolean {
  const order = compareToBound(max, bytes, start, end);
  return order < 0 || (order === 0 && !max.isExclusive);
}

/** Whether the range is empty for every possible set. */
export function isNeverMet({ min, max }: LexRange): boolean {
  if (min.infinity !== 0 || max.infinity !== 0) {
    return min.infinity === 1 || max.infinity === -1;
  }
  const order = compareBytes(min.buffer, min.start, min.end, max.buffer, max.start, max.end);
  return order > 0 || (order === 0 && (min.isExclusive || max.isExclusive));
}

function compareToBound(bound: LexBound, bytes: Uint8Array, start: number, end: number): number {
  if (bound.infinity !== 0) return -bound.infinity;
  return compareBytes(bytes, start, end, bound.buffer, bound.start, bound.end);
}
