/** The sort key of a member: its encoded score (`score-bytes.ts`) followed by its bytes. So byte order is the order of a sorted set. */
import { copyBytes } from "../../entries/copy-bytes.ts";
import type { ByteRange } from "../../entries/ports.ts";
import { SCORE_BYTES, writeScore } from "../score-bytes.ts";
import { compareBytes } from "../../pages/byte-order.ts";

const ROOM_BYTES = 256;
const KEPT_BYTES_MAX = 65_536;

/** A reusable buffer, which each `set` overwrites. */
export class ScoredMember implements ByteRange {
  buffer: Buffer = Buffer.allocUnsafeSlow(ROOM_BYTES);
  readonly start = 0;
  end = 0;
  /** The bytes of the score alone. */
  readonly score: { buffer: Buffer; start: number; end: number } = {
    buffer: this.buffer,
    start: 0,
    end: SCORE_BYTES,
  };

  /** Takes a copy of the member. */
  set(score: number, bytes: Uint8Array, start: number, end: number): this {
    this.#makeRoom(SCORE_BYTES + end - start);
    writeScore(this.buffer, 0, score);
    copyBytes(bytes, start, end, this.buffer, SCORE_BYTES);
    return this;
  }

  /** Sets a bound that sorts before all members with this score or, with `isBehind`, directly after them. */
  setBound(score: number, isBehind: boolean): this {
    this.end = SCORE_BYTES;
    writeScore(this.buffer, 0, score);
    if (isBehind) {
      let at = SCORE_BYTES - 1;
      while (this.buffer[at] === 0xff) {
        this.buffer[at] = 0;
        at -= 1;
      }
      this.buffer[at] += 1;
    }
    return this;
  }

  /** Changes the key to its immediate successor in byte order. */
  moveBehind(): this {
    const { buffer, end } = this;
    this.#makeRoom(end + 1);
    if (buffer !== this.buffer) copyBytes(buffer, 0, end, this.buffer, 0);
    this.buffer[end] = 0;
    return this;
  }

  #makeRoom(bytes: number): void {
    this.end = bytes;
    if (bytes > this.buffer.length || this.buffer.length > bytes + KEPT_BYTES_MAX) {
      this.score.buffer = this.buffer = Buffer.allocUnsafeSlow(Math.max(bytes, ROOM_BYTES));
    }
  }
}

/** A range of zero-based ranks. */
export interface RankRange {
  readonly from: number;
  /** Exclusive. The range is empty if this is at most `from`. */
  readonly to: number;
}

export interface LexBound extends ByteRange {
  /** -1 sorts before all members and 1 after them. In both cases the bytes are ignored. */
  readonly infinity: -1 | 0 | 1;
  readonly isExclusive: boolean;
}

/** Lexicographic ranges of members (ZRANGEBYLEX). */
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
