/** A binary min-heap of numbers with float keys. */

const CAPACITY_FIRST = 128;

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
    this.#sink(this.keys[this.size], this.items[this.size]);
  }

  /** Replaces the minimum. */
  replace(key: number, item: number): void {
    this.#sink(key, item);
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

  #sink(key: number, item: number): void {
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
