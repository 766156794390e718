/** Numbers with their keys, of which the one with the least key is at hand. */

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

  /** Takes out the first one, of which `keys[0]` and `items[0]` tell. */
  shift(): void {
    this.size--;
    this.#sink(this.keys[this.size], this.items[this.size]);
  }

  /** Puts another one in the place of the first. */
  replace(key: number, item: number): void {
    this.#sink(key, item);
  }

  /** From here on it is no heap but a list, the greatest key first. */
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
      // Added, as the processor can not guess which child it is.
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
