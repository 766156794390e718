/** The bidirectional links of a layered graph. A vector's first link in a layer is never removed. */
import { mixedNumber } from "./mixed-number.ts";

export const LAYERS_MAX = 16;

export class LayeredLinks {
  /** Maximum links per vector and layer. */
  readonly capacity: number;
  /** The target and length of each link. A vector's links in one layer are contiguous from `start`. */
  readonly ends: Uint32Array;
  readonly distances: Float32Array;
  readonly #counts: Uint16Array;
  /** Each vector's row for layer 0. Its higher layers follow. */
  readonly #rows: Uint32Array;

  constructor(vectors: number, capacity: number) {
    this.capacity = capacity;
    this.#rows = new Uint32Array(vectors);
    let rows = 0;
    for (let vector = 0; vector < vectors; vector++) {
      this.#rows[vector] = rows;
      rows += topLayerOf(vector) + 1;
    }
    this.#counts = new Uint16Array(rows);
    this.ends = new Uint32Array(rows * capacity);
    this.distances = new Float32Array(rows * capacity);
  }

  start(vector: number, layer: number): number {
    return (this.#rows[vector] + layer) * this.capacity;
  }

  count(vector: number, layer: number): number {
    return this.#counts[this.#rows[vector] + layer];
  }

  hasRoom(vector: number, layer: number): boolean {
    return this.count(vector, layer) < this.capacity;
  }

  join(one: number, other: number, layer: number, distance: number): void {
    this.#add(one, other, layer, distance);
    this.#add(other, one, layer, distance);
  }

  part(one: number, other: number, layer: number): void {
    this.#remove(one, other, layer);
    this.#remove(other, one, layer);
  }

  /** Whether this is the later vector's first link. Those links keep the layer connected. */
  isKept(one: number, other: number, layer: number): boolean {
    return this.ends[this.start(Math.max(one, other), layer)] === Math.min(one, other);
  }

  #add(from: number, to: number, layer: number, distance: number): void {
    const at = this.start(from, layer) + this.#counts[this.#rows[from] + layer]++;
    this.ends[at] = to;
    this.distances[at] = distance;
  }

  #remove(from: number, to: number, layer: number): void {
    const start = this.start(from, layer);
    const last = start + --this.#counts[this.#rows[from] + layer];
    const at = this.ends.indexOf(to, start);
    this.ends[at] = this.ends[last];
    this.distances[at] = this.distances[last];
  }
}

/** A deterministic quarter of each layer is also in the next. */
export function topLayerOf(vector: number): number {
  let layer = 0;
  for (let mixed = mixedNumber(vector + 1); (mixed & 3) === 0 && layer < LAYERS_MAX - 1; layer++) {
    mixed >>>= 2;
  }
  return layer;
}
