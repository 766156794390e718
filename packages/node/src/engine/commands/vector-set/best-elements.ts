/** Keeps the IDs of the nearest elements in a bounded max-heap. On a tie, the older element wins. */

export class BestElements {
  /** Nearest first, after `sort`. */
  readonly distances: Float32Array;
  readonly ids: Float64Array;
  size = 0;

  constructor(capacity: number) {
    this.distances = new Float32Array(capacity);
    this.ids = new Float64Array(capacity);
  }

  /** Elements with equal distances must be offered in ascending order of ID. */
  offer(distance: number, id: number): void {
    const { distances, ids, size } = this;
    if (size === distances.length) {
      if (size > 0 && this.#isBefore(distance, id, 0)) this.#sink(distance, id, size);
      return;
    }
    let place = this.size++;
    while (place > 0) {
      const parent = (place - 1) >>> 1;
      if (this.#isBefore(distance, id, parent)) break;
      distances[place] = distances[parent]!;
      ids[place] = ids[parent]!;
      place = parent;
    }
    distances[place] = distance;
    ids[place] = id;
  }

  sort(): this {
    const { distances, ids } = this;
    for (let last = this.size - 1; last > 0; last--) {
      const distance = distances[0];
      const id = ids[0];
      this.#sink(distances[last], ids[last], last);
      distances[last] = distance;
      ids[last] = id;
    }
    return this;
  }

  /** Replaces the root, which is the farthest element, and restores the heap of `size` elements. */
  #sink(distance: number, id: number, size: number): void {
    const { distances, ids } = this;
    let place = 0;
    for (let child = 1; child < size; child = 2 * place + 1) {
      if (child + 1 < size && this.#isBefore(distances[child], ids[child], child + 1)) child++;
      if (!this.#isBefore(distance, id, child)) break;
      distances[place] = distances[child]!;
      ids[place] = ids[child]!;
      place = child;
    }
    distances[place] = distance;
    ids[place] = id;
  }

  #isBefore(distance: number, id: number, place: number): boolean {
    const there = this.distances[place];
    return distance < there || (distance === there && id < this.ids[place]);
  }
}
