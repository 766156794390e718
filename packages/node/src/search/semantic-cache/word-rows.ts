/**
 * Rows of 32-bit words in typed arrays, which the garbage collector need not trace. The store grows in chunks and never
 * moves a row.
 */
const ROW_BITS = 10;
const ROWS = 1 << ROW_BITS;

/** No row has this number. */
export const NO_ROW = 0;

export class WordRows {
  readonly #width: number;
  readonly #pieces: Uint32Array[] = [];

  constructor(width: number) {
    this.#width = width;
  }

  get usedBytes(): number {
    return this.#pieces.length * ROWS * this.#width * Uint32Array.BYTES_PER_ELEMENT;
  }

  /** `row` must not exceed the highest row that was set. */
  get(row: number, word: number): number {
    return this.#pieces[row >>> ROW_BITS][(row & (ROWS - 1)) * this.#width + word];
  }

  /** Rows must first be set in ascending order, without gaps. */
  set(row: number, word: number, value: number): void {
    const piece = row >>> ROW_BITS;
    if (piece === this.#pieces.length) this.#pieces.push(new Uint32Array(ROWS * this.#width));
    this.#pieces[piece][(row & (ROWS - 1)) * this.#width + word] = value;
  }
}
