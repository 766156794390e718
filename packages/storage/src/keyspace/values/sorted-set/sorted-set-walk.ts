/** Walks over members of a sorted set in their order, or backwards. Valid until the next change. */
import { endAt, lengthAt, passStrings, SHORT_BYTES_MAX, startAt } from "../../pages/prefixed.ts";
import { StringRows, type ElementSink } from "../../pages/string-rows.ts";
import { readScore, SCORE_BYTES } from "./score-bytes.ts";

/** Some members that lie one behind the other: a packed set, or a leaf. */
export interface MemberRow {
  readonly buffer: Buffer;
  readonly start: number;
  /** Of the first one. */
  readonly rank: number;
  /** At least as many as a walk asks for, when all lie in this row. */
  readonly count: number;
}

/** The row that has the member of this rank. */
export type RowOf = (rank: number) => MemberRow;

const NO_BYTES = Buffer.alloc(0);
const members = new StringRows(SCORE_BYTES);

export class SortedSetWalk {
  /** Where the member lies on which it stands. */
  buffer: Buffer = NO_BYTES;
  start = 0;
  end = 0;
  readonly #rowOf: RowOf;
  readonly #isReverse: boolean;
  #rank: number;
  #left: number;
  /** Members of the row that are still to come, and where the next one begins. */
  #leftInRow = 0;
  #at = 0;
  /** Where those before it begin; for the way back. */
  #offsets: number[] = [];

  /** From this rank on, which has to be there as the `count - 1` after it. */
  constructor(rowOf: RowOf, rank: number, count: number, isReverse: boolean) {
    this.#rowOf = rowOf;
    this.#rank = rank;
    this.#left = count;
    this.#isReverse = isReverse;
  }

  get score(): number {
    return readScore(this.buffer, this.start - SCORE_BYTES);
  }

  /** To the next member; false when there is none. */
  next(): boolean {
    if (this.#left <= 0) return false;
    if (this.#leftInRow === 0) this.#enterRow();
    this.#left -= 1;
    this.#leftInRow -= 1;
    const at = this.#isReverse ? this.#offsets[this.#leftInRow] : this.#at;
    const mark = this.buffer[at];
    const from = mark <= SHORT_BYTES_MAX ? at + 1 : startAt(this.buffer, at);
    this.end = from + (mark <= SHORT_BYTES_MAX ? mark : lengthAt(this.buffer, at));
    this.start = from + SCORE_BYTES;
    this.#at = this.end;
    return true;
  }

  /** Hands on all its members, without their scores, in the place of `next`. Not for one that is reverse. */
  readMembers(sink: ElementSink): void {
    while (this.#left > 0) {
      this.#enterRow();
      const count = Math.min(this.#left, this.#leftInRow);
      members.read(this.buffer, this.#at, count, sink);
      this.#left -= count;
    }
  }

  /** Whether it goes from the highest score down. */
  get isReverse(): boolean {
    return this.#isReverse;
  }

  #enterRow(): void {
    const row = this.#rowOf(this.#rank);
    const place = this.#rank - row.rank;
    this.buffer = row.buffer;
    let at = row.start;
    if (this.#isReverse) {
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
