/** An approximate nearest-neighbour index for vectors of one size. */
import { DIMENSIONS_MAX } from "./memory-map.ts";
import type { Neighbour } from "../../engine/vectors/nearest-few.ts";
import { Reach } from "./reach.ts";
import { WORD_BYTES } from "./row-form.ts";
import { VectorCollection } from "./vector-collection.ts";
import { vectorScratchFor, type VectorScratch } from "./vector-scratch.ts";

export type { Neighbour } from "../../engine/vectors/nearest-few.ts";

/** Scanning this many bytes is faster than a graph search. */
const SCANNED_BYTES = 512 * 1024;
/**
 * A similarity gap of this value over sqrt(dimensions) is significant. In that unit, one similarity has a standard
 * deviation of at most 0.11 and a difference 0.15, so this is five deviations.
 */
const RIVAL_GAP = 0.75;

export class VectorSpace {
  readonly dimensions: number;
  readonly #bench: VectorScratch;
  readonly #vectors: VectorCollection;

  /**
   * @param scannedMax the number of vectors above which a graph is built
   * @param linksLater if true, only `work` moves vectors into the graph, so bulk adds are fast and searchable at once
   */
  constructor(dimensions: number, scannedMax?: number, linksLater = false) {
    if (!Number.isInteger(dimensions) || dimensions < 1 || dimensions > DIMENSIONS_MAX) {
      throw new RangeError(`A vector has 1 to ${DIMENSIONS_MAX} dimensions, not ${dimensions}.`);
    }
    this.dimensions = dimensions;
    this.#bench = vectorScratchFor(dimensions);
    const { form } = this.#bench;
    const scannedDefault = Math.floor(SCANNED_BYTES / WORD_BYTES / form.words);
    this.#vectors = new VectorCollection(form, scannedMax ?? scannedDefault, linksLater);
  }

  get size(): number {
    return this.#vectors.size;
  }

  get usedBytes(): number {
    return this.#vectors.usedBytes;
  }

  /** The size of the unindexed buffer that every search scans. */
  get waitingBytes(): number {
    return this.#vectors.waitingBytes;
  }

  /** `id` must be an unused integer below 2^32, and `vector` finite and non-zero. */
  add(id: number, vector: Float32Array): void {
    if (this.#vectors.has(id)) throw new RangeError(`There is a vector with the id ${id} already.`);
    this.#check(vector);
    this.#bench.shorten(vector);
    this.#vectors.add(id, this.#bench.vector);
  }

  /**
   * Removes all vectors, for `addRows` of another space of the same dimensions. Requires `linksLater`, and that `work`
   * was never called.
   */
  takeAll(): Uint32Array {
    return this.#vectors.takeAll();
  }

  addRows(rows: Uint32Array): void {
    this.#vectors.addRows(rows);
  }

  /** Returns false for an unknown ID. */
  remove(id: number): boolean {
    return this.#vectors.remove(id);
  }

  /**
   * At most `count` vectors that may reach `similarityMin`, best first. For the exact nearest, ask for more and rescore
   * them.
   */
  nearest(query: Float32Array, count: number, similarityMin = -1): readonly Neighbour[] {
    this.#ask(query, false);
    const nearest = this.#nearest(count, Infinity);
    if (similarityMin <= -1) return nearest;
    return nearest.filter(({ similarity }) => similarity >= similarityMin - this.#rivalGap());
  }

  /** At most `count` vectors that may be the very nearest, best first, for rescoring. Faster than `nearest`. */
  rivals(query: Float32Array, count: number): readonly Neighbour[] {
    this.#ask(query, true);
    return this.#nearest(count, this.#rivalGap());
  }

  /** All vectors that reach `similarityMin`, unordered, and some slightly below it. The caller rescores them. */
  within(query: Float32Array, similarityMin: number): readonly Neighbour[] {
    this.#ask(query, false);
    const found: Neighbour[] = [];
    this.#vectors.within(this.#bench.query, new Reach(similarityMin, this.#bench.query), found);
    return found;
  }

  /** An evenly spaced sample of at most `count` IDs. */
  some(count: number): readonly number[] {
    const found: number[] = [];
    if (count > 0) this.#vectors.some(Math.max(1, Math.ceil(this.size / count)), found);
    return found.slice(0, count);
  }

  /** Does one small step of indexing added and removed vectors. Returns false if there was nothing to do. */
  work(): boolean {
    return this.#vectors.work();
  }

  /** Does one small step of checking reachability, for when `work` is idle. Returns false if there was nothing to do. */
  review(): boolean {
    return this.#vectors.review();
  }

  #rivalGap(): number {
    return RIVAL_GAP / Math.sqrt(this.#bench.form.dimensions);
  }

  /** `gapMax` is the largest similarity gap to the best result. */
  #nearest(count: number, gapMax: number): readonly Neighbour[] {
    const { query } = this.#bench;
    const found = this.#bench.found.reset(Math.min(count, this.size));
    this.#vectors.nearest(query, found);
    found.sort().scale(query.factor);
    const { items, similarities, size } = found;
    const nearest: Neighbour[] = [];
    for (let place = 0; place < size && similarities[0] - similarities[place] <= gapMax; place++) {
      nearest.push({ id: items[place], similarity: similarities[place] });
    }
    return nearest;
  }

  #ask(query: Float32Array, wantsBest: boolean): void {
    this.#check(query);
    this.#bench.ask(query, wantsBest);
  }

  #check({ length }: Float32Array): void {
    if (length === this.dimensions) return;
    throw new RangeError(`The vector has ${length} dimensions, not ${this.dimensions}.`);
  }
}
