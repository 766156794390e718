/** A bit-exact JavaScript version of `similarity.wat`, for machines without its instructions. */
import { BLOCK_BYTES, SAMPLE_BYTES, SAMPLE_STRIDE_BYTES, WORD_BYTES } from "./row-form.ts";
import {
  BLOCKS_AT,
  DIMENSIONS_MAX,
  LISTED_AT,
  LISTED_MAX,
  OFFSET_AT,
  QUERY_AT,
  ROW_BYTES_AT,
  ROWS_AT,
  SCORES_AT,
} from "./memory-map.ts";

export interface Similarities {
  /** Scores consecutive rows. */
  scoreRange(first: number, count: number): void;
  /** Scores the listed rows. */
  scoreListed(count: number): void;
  /**
   * Keeps the listed rows whose sample (row-form.ts) has a product of at least `least` with the query, and returns
   * their count.
   */
  siftListed(count: number, least: number): number;
  /** Loads a row's levels as the query. */
  repeatRow(slot: number): void;
}

const CODE_MAX = 15;

export class PlainSimilarities implements Similarities {
  readonly #bytes: Uint8Array;
  readonly #words: Int32Array;
  readonly #floats: Float32Array;
  readonly #query: Int8Array;
  readonly #listed: Uint32Array;
  readonly #scores: Float32Array;

  constructor(buffer: ArrayBuffer) {
    this.#bytes = new Uint8Array(buffer);
    this.#words = new Int32Array(buffer);
    this.#floats = new Float32Array(buffer);
    this.#query = new Int8Array(buffer, QUERY_AT, DIMENSIONS_MAX);
    this.#listed = new Uint32Array(buffer, LISTED_AT, LISTED_MAX);
    this.#scores = new Float32Array(buffer, SCORES_AT, LISTED_MAX);
  }

  scoreRange(first: number, count: number): void {
    for (let place = 0; place < count; place++) {
      this.#scores[place] = this.#similarity(this.#rowOf(first + place));
    }
  }

  scoreListed(count: number): void {
    for (let place = 0; place < count; place++) {
      this.#scores[place] = this.#similarity(this.#rowOf(this.#listed[place]));
    }
  }

  siftListed(count: number, least: number): number {
    let kept = 0;
    for (let place = 0; place < count; place++) {
      const slot = this.#listed[place];
      let sum = 0;
      for (
        let end = SAMPLE_BYTES;
        end <= this.#blocks() * BLOCK_BYTES;
        end += SAMPLE_STRIDE_BYTES
      ) {
        sum += this.#product(this.#rowOf(slot), end - SAMPLE_BYTES, end);
      }
      if (sum >= least) this.#listed[kept++] = slot;
    }
    return kept;
  }

  repeatRow(slot: number): void {
    const query = this.#query;
    const row = this.#rowOf(slot);
    let dimension = 0;
    let sum = 0;
    for (let at = row; at < row + this.#blocks() * BLOCK_BYTES; at++) {
      const codes = this.#bytes[at];
      query[dimension] = 2 * (codes & CODE_MAX) - CODE_MAX;
      query[dimension + BLOCK_BYTES] = 2 * (codes >> 4) - CODE_MAX;
      sum += query[dimension] + query[dimension + BLOCK_BYTES];
      dimension = nextDimension(dimension);
    }
    this.#words[OFFSET_AT / WORD_BYTES] = CODE_MAX * sum;
  }

  #blocks(): number {
    return this.#words[BLOCKS_AT / WORD_BYTES];
  }

  #rowOf(slot: number): number {
    return ROWS_AT + slot * this.#words[ROW_BYTES_AT / WORD_BYTES];
  }

  #similarity(row: number): number {
    const end = this.#blocks() * BLOCK_BYTES;
    const total = 2 * this.#product(row, 0, end) - this.#words[OFFSET_AT / WORD_BYTES];
    return Math.fround(Math.fround(total) * this.#floats[(row + end) / WORD_BYTES]);
  }

  /** The product of the query with whole blocks of a row. `start` and `end` are in bytes. */
  #product(row: number, start: number, end: number): number {
    const query = this.#query;
    const bytes = this.#bytes;
    let dimension = 2 * start;
    let sum = 0;
    for (let at = row + start; at < row + end; at++) {
      const codes = bytes[at];
      sum += (codes & CODE_MAX) * query[dimension];
      sum += (codes >> 4) * query[dimension + BLOCK_BYTES];
      dimension = nextDimension(dimension);
    }
    return sum;
  }
}

/** The dimension in the low half of the next byte. The high halves of a block hold its second 16 dimensions. */
function nextDimension(dimension: number): number {
  return (dimension + 1) % BLOCK_BYTES === 0 ? dimension + 1 + BLOCK_BYTES : dimension + 1;
}
