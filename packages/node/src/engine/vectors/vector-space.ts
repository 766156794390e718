/** Vectors of one number of dimensions, and which of them are nearest to another. */
import { DIMENSIONS_MAX } from "./memory-map.ts";
import type { Neighbour } from "./nearest-few.ts";
import { Reach } from "./reach.ts";
import { WORD_BYTES } from "./row-form.ts";
import { VectorCollection } from "./vector-collection.ts";
import { workbenchFor, type Workbench } from "./workbench.ts";

export type { Neighbour } from "./nearest-few.ts";

/** Vectors of so many bytes are looked through in less time than a search in a graph takes. */
const SCANNED_BYTES = 512 * 1024;
/**
 * Who seems less similar than another by this, divided by the root of the dimensions, is so. A similarity is off by 0.11 of that
 * (standard deviation) where it is 0, and by less where it is greater: the difference of two by 0.15, of which this is five times.
 */
const RIVAL_GAP = 0.75;

export class VectorSpace {
  readonly dimensions: number;
  readonly #bench: Workbench;
  readonly #vectors: VectorCollection;

  /**
   * @param scannedMax up to so many vectors are looked through one by one; more make a graph
   * @param linksLater `work` alone puts vectors into the graph, and all others are looked through: many are there at once, and found
   */
  constructor(dimensions: number, scannedMax?: number, linksLater = false) {
    if (!Number.isInteger(dimensions) || dimensions < 1 || dimensions > DIMENSIONS_MAX) {
      throw new RangeError(`A vector has 1 to ${DIMENSIONS_MAX} dimensions, not ${dimensions}.`);
    }
    this.dimensions = dimensions;
    this.#bench = workbenchFor(dimensions);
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

  /** Of those that every search looks through. */
  get waitingBytes(): number {
    return this.#vectors.waitingBytes;
  }

  /** `id` is a whole number below 2^32 that no living vector has; `vector` is finite and not zero. */
  add(id: number, vector: Float32Array): void {
    if (this.#vectors.has(id)) throw new RangeError(`There is a vector with the id ${id} already.`);
    this.#check(vector);
    this.#bench.shorten(vector);
    this.#vectors.add(id, this.#bench.vector);
  }

  /** Takes out all vectors, for `addRows` of another space with as many dimensions. `work` was never called, and links nothing by itself. */
  takeAll(): Uint32Array {
    return this.#vectors.takeAll();
  }

  addRows(rows: Uint32Array): void {
    this.#vectors.addRows(rows);
  }

  /** False: there is none with this id. */
  remove(id: number): boolean {
    return this.#vectors.remove(id);
  }

  /** Best first, at most `count`, of those that may be as similar. Whoever needs the very nearest asks for some more and scores them again. */
  nearest(query: Float32Array, count: number, similarityMin = -1): readonly Neighbour[] {
    this.#ask(query, false);
    const nearest = this.#nearest(count, Infinity);
    if (similarityMin <= -1) return nearest;
    return nearest.filter(({ similarity }) => similarity >= similarityMin - this.#rivalGap());
  }

  /** Those that may be the very nearest, to be scored again; best first, at most `count`. Found sooner than by `nearest`. */
  rivals(query: Float32Array, count: number): readonly Neighbour[] {
    this.#ask(query, true);
    return this.#nearest(count, this.#rivalGap());
  }

  /** All that may be as similar, in no order, and some that are not quite: whoever asks scores them again. */
  within(query: Float32Array, similarityMin: number): readonly Neighbour[] {
    this.#ask(query, false);
    const found: Neighbour[] = [];
    this.#vectors.within(this.#bench.query, new Reach(similarityMin, this.#bench.query), found);
    return found;
  }

  /** The ids of some, taken at equal distances from all; at most `count`. */
  some(count: number): readonly number[] {
    const found: number[] = [];
    if (count > 0) this.#vectors.some(Math.max(1, Math.ceil(this.size / count)), found);
    return found.slice(0, count);
  }

  /** One small step of putting in order what has come and gone. False: nothing was to be done. */
  work(): boolean {
    return this.#vectors.work();
  }

  /** One small step of seeing that all are found, for when `work` has nothing to do. False: nothing was to be done. */
  review(): boolean {
    return this.#vectors.review();
  }

  #rivalGap(): number {
    return RIVAL_GAP / Math.sqrt(this.#bench.form.dimensions);
  }

  /** `gapMax`: in similarity, from the first to the last. */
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
