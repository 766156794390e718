/** Typed views of the memory in which rows are scored. */
import type { CompactQuery } from "./compact-vector.ts";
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
import { PAGE_BYTES } from "../../engine/vectors/web-assembly.ts";

/** The relative growth step. Smaller steps cost time, and larger ones memory. */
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

  /** Sets the row layout. */
  shape(blocks: number, rowWords: number): void {
    this.words[BLOCKS_AT / WORD_BYTES] = blocks;
    this.words[ROW_BYTES_AT / WORD_BYTES] = rowWords * WORD_BYTES;
  }

  /** Returns false if that many rows exceed the address space. */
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

  /** Copies rows to the start of the row area. */
  setRows(words: Uint32Array): void {
    this.words.set(words, ROWS_AT / WORD_BYTES);
  }

  /** Recreates the views, because growing replaces the buffer. */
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
