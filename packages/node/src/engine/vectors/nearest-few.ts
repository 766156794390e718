/** The most similar of all that are offered. */
import { LeastHeap } from "./least-heap.ts";

export interface Neighbour {
  readonly id: number;
  /** Cosine of the angle between the two, about. */
  readonly similarity: number;
}

export class NearestFew {
  /** What is not more similar is not taken. */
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

  /** Best first. Nothing can be offered any more until `reset`. */
  sort(): this {
    this.#heap.sort();
    return this;
  }

  /** Makes similarities of all that was found with one query. */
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
