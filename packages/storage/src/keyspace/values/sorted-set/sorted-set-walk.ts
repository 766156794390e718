/** Iterates over a sorted set in either direction. It is valid until the next change. */
import { endAt, lengthAt, passStrings, SHORT_BYTES_MAX, startAt } from "../../pages/prefixed.ts";
import { StringRows, type ElementSink } from "../../pages/string-rows.ts";
import { readScore, SCORE_BYTES } from "../score-bytes.ts";
import { NO_BYTES, type ByteRange } from "../../entries/ports.ts";
import type { TreeWalk } from "../../pages/tree-walk.ts";
import { HASH_PREFIX_BYTES, hashAt } from "../hashed-tree.ts";

/** A contiguous sequence of members: a packed set or a leaf. */
export interface MemberRow {
  readonly buffer: Buffer;
  readonly start: number;
  /** The rank of the first member. */
  readonly rank: number;
  /** The number of members. It may be Infinity if the row holds the whole set. */
  readonly count: number;
}

/** Returns the row that holds this rank. */
export type RowOf = (rank: number) => MemberRow;

const members = new StringRows(SCORE_BYTES);

export class SortedSetWalk {
  /** The location of the current member. */
  buffer: Buffer = NO_BYTES;
  start = 0;
  end = 0;
  readonly #rowOf: RowOf;
  readonly isReverse: boolean;
  #rank: number;
  #left: number;
  /** The number of unread members in the row, and the offset of the next one. */
  #leftInRow = 0;
  #at = 0;
  /** The offsets of the row's members, for reverse iteration. */
  #offsets: number[] = [];

  /** Iterates over `count` members starting at `rank`. All of them must exist. */
  constructor(rowOf: RowOf, rank: number, count: number, isReverse: boolean) {
    this.#rowOf = rowOf;
    this.#rank = rank;
    this.#left = count;
    this.isReverse = isReverse;
  }

  get score(): number {
    return readScore(this.buffer, this.start - SCORE_BYTES);
  }

  /** Advances to the next member. Returns false at the end. */
  next(): boolean {
    if (this.#left <= 0) return false;
    if (this.#leftInRow === 0) this.#enterRow();
    this.#left -= 1;
    this.#leftInRow -= 1;
    const at = this.isReverse ? this.#offsets[this.#leftInRow] : this.#at;
    const mark = this.buffer[at];
    const from = mark <= SHORT_BYTES_MAX ? at + 1 : startAt(this.buffer, at);
    this.end = from + (mark <= SHORT_BYTES_MAX ? mark : lengthAt(this.buffer, at));
    this.start = from + SCORE_BYTES;
    this.#at = this.end;
    return true;
  }

  /** Emits all members without scores, as an alternative to `next`. It supports only forward iteration. */
  readMembers(sink: ElementSink): void {
    while (this.#left > 0) {
      this.#enterRow();
      const count = Math.min(this.#left, this.#leftInRow);
      members.read(this.buffer, this.#at, count, sink);
      this.#left -= count;
    }
  }

  #enterRow(): void {
    const row = this.#rowOf(this.#rank);
    const place = this.#rank - row.rank;
    this.buffer = row.buffer;
    let at = row.start;
    if (this.isReverse) {
      this.#offsets = [];
      for (let passed = 0; passed <= place; passed += 1) {
        this.#offsets.push(at);
        at = endAt(row.buffer, at);
      }
      this.#leftInRow = place + 1;
      this.#rank = row.rank - 1;
      return;
    }
    this.#at = passStrings(row.buffer, at, place);
    this.#leftInRow = row.count - place;
    this.#rank = row.rank + row.count;
  }
}

/**
 * Iterates over a large sorted set in hash order, which all large sets share. It is valid until the next change. Use either `next`
 * or `scoreOfThat` on one reader, not both.
 */
export class ScoresReader implements ByteRange {
  /** The location of the current member. */
  buffer: Buffer;
  start = 0;
  end = 0;
  readonly #walk: TreeWalk;

  constructor(walk: TreeWalk) {
    this.#walk = walk;
    this.buffer = walk.buffer;
  }

  /** See `Member`. */
  get storedHash(): number {
    return hashAt(this.buffer, this.#walk.keyStart);
  }

  get score(): number {
    return readScore(this.buffer, this.#walk.valueStart);
  }

  /** Advances to the next member. Returns false at the end. */
  next(): boolean {
    const walk = this.#walk;
    if (!walk.next()) return false;
    this.buffer = walk.buffer;
    this.start = walk.keyStart + HASH_PREFIX_BYTES;
    this.end = walk.keyEnd;
    return true;
  }

  /** Returns this set's score for the current member of `other`, or NaN. `other` must only move forwards. */
  scoreOfThat(other: ScoresReader): number {
    const walk = this.#walk;
    const isThere = walk.nextIs(other.buffer, other.start - HASH_PREFIX_BYTES, other.end);
    return isThere ? readScore(walk.buffer, walk.valueStart) : NaN;
  }
}
