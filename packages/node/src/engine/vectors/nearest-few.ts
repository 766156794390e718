/** Selection by a heap: the most similar items, and the next ones to explore. */

const CAPACITY_FIRST = 128;

/** A binary min-heap of numbers with float keys. */
export class LeastHeap {
  size = 0;
  keys: Float32Array = new Float32Array(CAPACITY_FIRST);
  items: Uint32Array = new Uint32Array(CAPACITY_FIRST);

  push(key: number, item: number): void {
    if (this.size === this.keys.length) this.#grow();
    const { keys, items } = this;
    let place = this.size++;
    while (place > 0) {
      const parent = (place - 1) >> 1;
      if (keys[parent] <= key) break;
      keys[place] = keys[parent]!;
      items[place] = items[parent]!;
      place = parent;
    }
    keys[place] = key;
    items[place] = item;
  }

  /** Removes the minimum, which is at `keys[0]` and `items[0]`. */
  shift(): void {
    this.size--;
    this.replace(this.keys[this.size], this.items[this.size]);
  }

  /** Sorts in place by descending key, which destroys the heap order. */
  sort(): void {
    const { keys, items, size } = this;
    while (this.size > 1) {
      const key = keys[0];
      const item = items[0];
      this.shift();
      keys[this.size] = key;
      items[this.size] = item;
    }
    this.size = size;
  }

  /** Replaces the minimum. */
  replace(key: number, item: number): void {
    const { keys, items, size } = this;
    let place = 0;
    for (let child = 1; child < size; child = 2 * place + 1) {
      // Branchless, because the CPU cannot predict the child.
      if (child + 1 < size) child += Number(keys[child + 1] < keys[child]);
      if (keys[child] >= key) break;
      keys[place] = keys[child]!;
      items[place] = items[child]!;
      place = child;
    }
    keys[place] = key;
    items[place] = item;
  }

  #grow(): void {
    const { keys, items } = this;
    this.keys = new Float32Array(keys.length * 2);
    this.items = new Uint32Array(keys.length * 2);
    this.keys.set(keys);
    this.items.set(items);
  }
}

export interface Neighbour {
  readonly id: number;
  /** The approximate cosine. */
  readonly similarity: number;
}

/** Collects the k most similar of the items offered. */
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
