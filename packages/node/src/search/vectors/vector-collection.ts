/**
 * A collection of compact vectors. New ones go into a buffer that every search scans. Once it is large, they move into
 * a graph one by one, so no call builds much at once and a small collection needs no graph.
 */
import { CompactVector, type CompactQuery } from "./compact-vector.ts";
import type { Landmarks } from "./graph-search.ts";
import type { NearestFew, Neighbour } from "../../engine/vectors/nearest-few.ts";
import type { Reach } from "./reach.ts";
import { type RowForm, WORD_BYTES } from "./row-form.ts";
import { ScannedVectors } from "./scanned-vectors.ts";
import { VectorGraph } from "./vector-graph.ts";

/** Dimensions times vectors per step of work, which bounds a step's time for any vector size. */
const LINKED_NUMBERS = 768;
const REVIEWED_NUMBERS = 1536;
const SWEPT_NUMBERS = 9216;

export class VectorCollection implements Landmarks {
  readonly #form: RowForm;
  readonly #scannedMax: number;
  readonly #linksLater: boolean;
  readonly #buffer: ScannedVectors;
  readonly #vector: CompactVector;
  #graph: VectorGraph | null = null;
  /** A graph that has lost most of its vectors. The rest move back into the buffer, so that its memory can be freed. */
  #sparse: VectorGraph | null = null;

  /**
   * @param scannedMax the buffer size above which a graph is built
   * @param linksLater if true, only `work` builds the graph
   */
  constructor(form: RowForm, scannedMax: number, linksLater = false) {
    this.#form = form;
    this.#scannedMax = scannedMax;
    this.#linksLater = linksLater;
    this.#buffer = new ScannedVectors(form);
    this.#vector = new CompactVector(form);
  }

  get size(): number {
    return this.#parts().reduce((sum, part) => sum + part.size, 0);
  }

  get usedBytes(): number {
    return this.#parts().reduce((sum, part) => sum + part.usedBytes, 0);
  }

  get waitingBytes(): number {
    return this.#buffer.size * this.#form.words * WORD_BYTES;
  }

  has(id: number): boolean {
    return this.#parts().some((part) => part.has(id));
  }

  add(id: number, vector: CompactVector): void {
    this.#buffer.add(id, vector);
    if (!this.#linksLater && this.#buffer.size > this.#scannedMax) this.#linkOne();
  }

  /** Adds rows from `takeAll`. */
  addRows(rows: Uint32Array): void {
    const { words, idAt } = this.#form;
    const vector = new CompactVector(this.#form);
    for (let row = 0; row < rows.length; row += words) {
      vector.words.set(rows.subarray(row, row + words));
      this.add(rows[row + idAt], vector);
    }
  }

  /** Removes and returns all vectors. There must be no graph. */
  takeAll(): Uint32Array {
    return this.#buffer.takeAll();
  }

  remove(id: number): boolean {
    const isRemoved = this.#parts().some((part) => part.remove(id));
    if (this.#graph?.size === 0) this.#graph = null;
    if (this.#sparse?.size === 0) this.#sparse = null;
    return isRemoved;
  }

  nearest(query: CompactQuery, found: NearestFew, held?: number): void {
    for (const part of this.#parts()) part.nearest(query, found, held);
  }

  within(query: CompactQuery, reach: Reach, found: Neighbour[]): void {
    for (const part of this.#parts()) part.within(query, reach, found);
  }

  /** Samples one ID in every `step`. */
  some(step: number, ids: number[]): void {
    for (const part of this.#parts()) part.some(step, ids);
  }

  /** Does one small step. Returns false if there was nothing to do. */
  work(): boolean {
    const linkedMax = Math.ceil(LINKED_NUMBERS / this.#form.dimensions);
    if (this.#sparse !== null && this.#buffer.size < this.#scannedMax) {
      this.#takeBack(this.#sparse, linkedMax);
      return true;
    }
    const waits = this.#linksLater && this.#buffer.size > this.#scannedMax;
    if (this.#graph === null && this.#sparse === null && !waits) return false;
    if (this.#sparse === null && this.#graph?.isSparse === true) {
      this.#sparse = this.#graph;
      this.#graph = null;
      return true;
    }
    let linkedCount = 0;
    while (linkedCount < linkedMax && this.#linkOne()) linkedCount++;
    const isSwept = this.#graph!.work(Math.ceil(SWEPT_NUMBERS / this.#form.dimensions));
    return isSwept || linkedCount > 0;
  }

  /** Like `work`, for the lower-priority review. */
  review(): boolean {
    return this.#graph?.review(Math.ceil(REVIEWED_NUMBERS / this.#form.dimensions)) ?? false;
  }

  /**
   * Returns false if the buffer is empty or the graph is full. In the latter case the buffer grows and searches slow
   * down.
   */
  #linkOne(): boolean {
    this.#graph ??= new VectorGraph(this.#form, new VectorCollection(this.#form, this.#scannedMax));
    if (this.#buffer.size === 0 || !this.#graph.reserve()) return false;
    const id = this.#buffer.takeLast(this.#vector);
    this.#graph.add(id, this.#vector);
    return true;
  }

  #takeBack(graph: VectorGraph, countMax: number): void {
    for (let count = 0; count < countMax && graph.size > 0; count++) {
      const id = graph.takeAny(this.#vector);
      this.#buffer.add(id, this.#vector);
    }
    if (graph.size === 0) this.#sparse = null;
  }

  #parts(): readonly (ScannedVectors | VectorGraph)[] {
    return [this.#buffer, this.#graph, this.#sparse].filter((part) => part !== null);
  }
}
