/** Collects the k most similar of the items offered. */
import { LeastHeap } from "./least-heap.ts";

export interface Neighbour {
  readonly id: number;
  /** The approximate cosine. */
  readonly similarity: number;
}

export class NearestFew {
  /** An item must be more similar than this to be accepted. */
  worst: number = -Infinity;
  capacity = 0;
  readonly #heap = new LeastHeap();

  reset(capacity: number): this {
    this.capacity = capacity;
    this.#heap.size = 0;
    this.worst = capacity > 0 ? -Infinity : Infinity;
    return this;
  }

  offer(item: number, similarity: number): void {
    if (similarity <= this.worst) return;
    if (this.#heap.size < this.capacity) this.#heap.push(similarity, item);
    else this.#heap.replace(similarity, item);
    if (this.#heap.size === this.capacity) this.worst = this.#heap.keys[0]!;
  }

  /** Sorts best first. Nothing may be offered afterwards until `reset`. */
  sort(): this {
    this.#heap.sort();
    return this;
  }

  /** Converts a query's scores to similarities. */
  scale(factor: number): void {
    for (let place = 0; place < this.size; place++) this.similarities[place] *= factor;
  }

  get size(): number {
    return this.#heap.size;
  }

  get items(): Uint32Array {
    return this.#heap.items;
  }

  get similarities(): Float32Array {
    return this.#heap.keys;
  }
}
