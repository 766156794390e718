/** Rows of vectors where similarities are computed, seen as numbers. */
import type { CompactQuery } from "./compact-query.ts";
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
import type { Similarities } from "./plain-similarity.ts";
import { WORD_BYTES } from "./row-form.ts";
import { PAGES_MAX, type SimilarityKernel } from "./similarity-kernel.ts";
import { PAGE_BYTES } from "./web-assembly.ts";

/** Of what there is, so much is added at once: growing often costs time, and growing far costs memory. */
const GROWTH = 1 / 16;

export class VectorMemory {
  words!: Uint32Array;
  floats!: Float32Array;
  /** Slots of rows that `similarities` is to score. */
  listed!: Uint32Array;
  scores!: Float32Array;
  similarities!: Similarities;
  readonly #kernel: SimilarityKernel;
  #query!: Int8Array;

  constructor(kernel: SimilarityKernel) {
    this.#kernel = kernel;
    this.#look();
  }

  get usedBytes(): number {
    return this.#kernel.memory.buffer.byteLength;
  }

  /** Says what rows look like. */
  shape(blocks: number, rowWords: number): void {
    this.words[BLOCKS_AT / WORD_BYTES] = blocks;
    this.words[ROW_BYTES_AT / WORD_BYTES] = rowWords * WORD_BYTES;
  }

  /** False: so many rows are more than can be addressed. */
  reserve(rows: number, rowWords: number): boolean {
    const pages = Math.ceil((ROWS_AT + rows * rowWords * WORD_BYTES) / PAGE_BYTES);
    const present = this.usedBytes / PAGE_BYTES;
    if (pages <= present) return true;
    if (pages > PAGES_MAX) return false;
    const wanted = Math.max(pages, Math.ceil(present * (1 + GROWTH)));
    this.#kernel.memory.grow(Math.min(wanted, PAGES_MAX) - present);
    this.#look();
    return true;
  }

  ask(query: CompactQuery): void {
    this.#query.set(query.numbers);
    this.words[OFFSET_AT / WORD_BYTES] = query.offset;
  }

  /** Puts rows where the first ones are. */
  setRows(words: Uint32Array): void {
    this.words.set(words, ROWS_AT / WORD_BYTES);
  }

  /** The memory is another one after it has grown. */
  #look(): void {
    const { buffer } = this.#kernel.memory;
    this.words = new Uint32Array(buffer);
    this.floats = new Float32Array(buffer);
    this.listed = new Uint32Array(buffer, LISTED_AT, LISTED_MAX);
    this.scores = new Float32Array(buffer, SCORES_AT, LISTED_MAX);
    this.#query = new Int8Array(buffer, QUERY_AT, DIMENSIONS_MAX);
    this.similarities = this.#kernel.similarities();
  }
}
