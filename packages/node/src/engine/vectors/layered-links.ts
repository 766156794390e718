/** Links of vectors in the layers of a graph. They go both ways. The first link that a vector gets in a layer stays. */
import { mixedNumber } from "./mixed-number.ts";

export const LAYERS_MAX = 16;

export class LayeredLinks {
  /** How many links a vector may have in a layer. */
  readonly capacity: number;
  /** To which vector a link leads, and how far away that is. Those of one vector in one layer lie one behind the other, from `start` on. */
  readonly ends: Uint32Array;
  readonly distances: Float32Array;
  readonly #counts: Uint16Array;
  /** Of the lowest layer; those above follow. */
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

  /** Whether it is the first link of the one that came later: by those all vectors of a layer hang together. */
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

/** A quarter of each layer is in the next one, too: always the same vectors. */
export function topLayerOf(vector: number): number {
  let layer = 0;
  for (let mixed = mixedNumber(vector + 1); (mixed & 3) === 0 && layer < LAYERS_MAX - 1; layer++) {
    mixed >>>= 2;
  }
  return layer;
}
