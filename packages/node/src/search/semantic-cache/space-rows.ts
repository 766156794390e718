/**
 * The answers of each space, the oldest first: a chain through the rows of the table.
 *
 *   words of a row, from `first` on:   next row | row before
 */
import type { AnswerSpace } from "./answer-space.ts";
import { NO_ROW, type WordRows } from "./word-rows.ts";

export class SpaceRows {
  readonly #rows: WordRows;
  readonly #next: number;
  readonly #previous: number;

  constructor(rows: WordRows, first: number) {
    this.#rows = rows;
    this.#next = first;
    this.#previous = first + 1;
  }

  append(space: AnswerSpace, row: number): void {
    this.#rows.set(row, this.#next, NO_ROW);
    this.#rows.set(row, this.#previous, space.last);
    if (space.last === NO_ROW) space.first = row;
    else this.#rows.set(space.last, this.#next, row);
    space.last = row;
  }

  remove(space: AnswerSpace, row: number): void {
    const next = this.after(row);
    const previous = this.#rows.get(row, this.#previous);
    if (previous === NO_ROW) space.first = next;
    else this.#rows.set(previous, this.#next, next);
    if (next === NO_ROW) space.last = previous;
    else this.#rows.set(next, this.#previous, previous);
  }

  /** The next younger one of its space, or NO_ROW. */
  after(row: number): number {
    return this.#rows.get(row, this.#next);
  }
}
