/**
 * Vectors in their compact form. New ones stand in a line that every search looks through. When it is long, they go on into a
 * graph, one by one: no call has to build much at once, and a small collection never needs a graph.
 */
import type { CompactQuery } from "./compact-query.ts";
import { CompactVector } from "./compact-vector.ts";
import type { Landmarks } from "./graph-search.ts";
import type { NearestFew, Neighbour } from "./nearest-few.ts";
import type { Reach } from "./reach.ts";
import { type RowForm, WORD_BYTES } from "./row-form.ts";
import { ScannedVectors } from "./scanned-vectors.ts";
import { VectorGraph } from "./vector-graph.ts";

/** Numbers that one step of work may handle, so that it ends soon, whatever the dimensions. */
const LINKED_NUMBERS = 768;
const REVIEWED_NUMBERS = 1536;
const SWEPT_NUMBERS = 9216;

export class VectorCollection implements Landmarks {
  readonly #form: RowForm;
  readonly #scannedMax: number;
  readonly #linksLater: boolean;
  readonly #line: ScannedVectors;
  readonly #vector: CompactVector;
  #graph: VectorGraph | null = null;
  /** Has lost most of its vectors; the others go back into the line, and its memory becomes free. */
  #sparse: VectorGraph | null = null;

  /**
   * @param scannedMax so many vectors are looked through; more make a graph
   * @param linksLater only `work` makes it
   */
  constructor(form: RowForm, scannedMax: number, linksLater = false) {
    this.#form = form;
    this.#scannedMax = scannedMax;
    this.#linksLater = linksLater;
    this.#line = new ScannedVectors(form);
    this.#vector = new CompactVector(form);
  }

  get size(): number {
    return this.#parts().reduce((sum, part) => sum + part.size, 0);
  }

  get usedBytes(): number {
    return this.#parts().reduce((sum, part) => sum + part.usedBytes, 0);
  }

  get waitingBytes(): number {
    return this.#line.size * this.#form.words * WORD_BYTES;
  }

  has(id: number): boolean {
    return this.#parts().some((part) => part.has(id));
  }

  add(id: number, vector: CompactVector): void {
    this.#line.add(id, vector);
    if (!this.#linksLater && this.#line.size > this.#scannedMax) this.#linkOne();
  }

  /** The same for rows that `takeAll` gave. */
  addRows(rows: Uint32Array): void {
    const { words, idAt } = this.#form;
    const vector = new CompactVector(this.#form);
    for (let row = 0; row < rows.length; row += words) {
      vector.words.set(rows.subarray(row, row + words));
      this.add(rows[row + idAt], vector);
    }
  }

  /** Takes out all vectors; there is no graph. */
  takeAll(): Uint32Array {
    return this.#line.takeAll();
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

  /** One in `step`. */
  some(step: number, ids: number[]): void {
    for (const part of this.#parts()) part.some(step, ids);
  }

  /** One small step. False: nothing was to be done. */
  work(): boolean {
    const linkedMax = Math.ceil(LINKED_NUMBERS / this.#form.dimensions);
    if (this.#sparse !== null && this.#line.size < this.#scannedMax) {
      this.#takeBack(this.#sparse, linkedMax);
      return true;
    }
    const waits = this.#linksLater && this.#line.size > this.#scannedMax;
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

  /** The same for what may wait until `work` has nothing to do. */
  review(): boolean {
    return this.#graph?.review(Math.ceil(REVIEWED_NUMBERS / this.#form.dimensions)) ?? false;
  }

  /** False: nobody waits, or the graph has all that can be addressed. Then the line grows and searches take longer. */
  #linkOne(): boolean {
    this.#graph ??= new VectorGraph(this.#form, new VectorCollection(this.#form, this.#scannedMax));
    if (this.#line.size === 0 || !this.#graph.reserve()) return false;
    const id = this.#line.takeLast(this.#vector);
    this.#graph.add(id, this.#vector);
    return true;
  }

  #takeBack(graph: VectorGraph, countMax: number): void {
    for (let count = 0; count < countMax && graph.size > 0; count++) {
      const id = graph.takeAny(this.#vector);
      this.#line.add(id, this.#vector);
    }
    if (graph.size === 0) this.#sparse = null;
  }

  #parts(): readonly (ScannedVectors | VectorGraph)[] {
    return [this.#line, this.#graph, this.#sparse].filter((part) => part !== null);
  }
}
