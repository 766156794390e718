/**
 * Finds rows by a hash: as many lists as rows, each linked in both directions through the rows themselves. With each new row one list is
 * divided (linear hashing), so that nobody ever waits for all of them to be laid out anew.
 *
 *   words of a row, from `first` on:   hash | next row | row before
 */
import { WordRows } from "./word-rows.ts";

/** No row has this number. */
export const NO_ROW = 0;

export class RowLists {
  readonly #rows: WordRows;
  readonly #hash: number;
  readonly #next: number;
  readonly #previous: number;
  readonly #heads = new WordRows(1);
  #listCount = 1;
  #rowCount = 0;

  constructor(rows: WordRows, first: number) {
    this.#rows = rows;
    this.#hash = first;
    this.#next = first + 1;
    this.#previous = first + 2;
    this.#heads.set(0, 0, NO_ROW);
  }

  /** Beside the rows. */
  get usedBytes(): number {
    return this.#heads.usedBytes;
  }

  add(row: number, hash: number): void {
    this.#rows.set(row, this.#hash, hash);
    this.#link(row, this.#listOf(hash));
    this.#rowCount++;
    if (this.#rowCount > this.#listCount) this.#divide();
  }

  remove(row: number): void {
    this.#unlink(row, this.#listOf(this.#rows.get(row, this.#hash)));
    this.#rowCount--;
  }

  /** The first row with this hash, or NO_ROW. */
  first(hash: number): number {
    return this.#search(this.#heads.get(this.#listOf(hash), 0), hash);
  }

  /** The next one with the hash of `row`. */
  after(row: number): number {
    return this.#search(this.#rows.get(row, this.#next), this.#rows.get(row, this.#hash));
  }

  #search(from: number, hash: number): number {
    let row = from;
    while (row !== NO_ROW && this.#rows.get(row, this.#hash) !== hash) {
      row = this.#rows.get(row, this.#next);
    }
    return row;
  }

  /** By as many of the lowest bits as there are lists for; one bit less where the list is not divided yet. */
  #listOf(hash: number): number {
    const mask = (1 << (32 - Math.clz32(this.#listCount - 1))) - 1;
    const list = hash & mask;
    return list < this.#listCount ? list : hash & (mask >>> 1);
  }

  #divide(): void {
    const added = this.#listCount;
    const divided = added - (1 << (31 - Math.clz32(added)));
    this.#heads.set(added, 0, NO_ROW);
    this.#listCount++;
    let row = this.#heads.get(divided, 0);
    while (row !== NO_ROW) {
      const next = this.#rows.get(row, this.#next);
      if (this.#listOf(this.#rows.get(row, this.#hash)) === added) {
        this.#unlink(row, divided);
        this.#link(row, added);
      }
      row = next;
    }
  }

  #link(row: number, list: number): void {
    const next = this.#heads.get(list, 0);
    this.#rows.set(row, this.#next, next);
    this.#rows.set(row, this.#previous, NO_ROW);
    if (next !== NO_ROW) this.#rows.set(next, this.#previous, row);
    this.#heads.set(list, 0, row);
  }

  #unlink(row: number, list: number): void {
    const next = this.#rows.get(row, this.#next);
    const previous = this.#rows.get(row, this.#previous);
    if (previous === NO_ROW) this.#heads.set(list, 0, next);
    else this.#rows.set(previous, this.#next, next);
    if (next !== NO_ROW) this.#rows.set(next, this.#previous, previous);
  }
}
