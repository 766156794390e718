/**
 * Rows of 32-bit words. There can be millions, with which the garbage collector has nothing to do, and none is ever moved: they grow
 * in pieces.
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

  /** Any row up to the greatest that was set. */
  get(row: number, word: number): number {
    return this.#pieces[row >>> ROW_BITS][(row & (ROWS - 1)) * this.#width + word];
  }

  /** Of all rows below, or of those and this one, one was set before. */
  set(row: number, word: number, value: number): void {
    const piece = row >>> ROW_BITS;
    if (piece === this.#pieces.length) this.#pieces.push(new Uint32Array(ROWS * this.#width));
    this.#pieces[piece][(row & (ROWS - 1)) * this.#width + word] = value;
  }
}
