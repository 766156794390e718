/** Ranges of members by their bytes (ZRANGEBYLEX). */
import type { ByteRange } from "../../entries/ports.ts";
import { compareBytes } from "../../pages/byte-order.ts";

/** One end. */
export interface LexBound extends ByteRange {
  /** -1 comes before all members, 1 behind all; the bytes then say nothing. */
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

/** Whether no member can ever be in it. */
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
