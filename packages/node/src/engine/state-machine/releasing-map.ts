/**
 * A Map that lives long, for values that come and go thousands of times a second.
 *
 * V8 gives a Map a new table every few changes, in the generation of the last one. Old tables count as living until the whole heap is
 * collected, and with them every key and value that they had: each small collection then moves garbage, and full ones come more often.
 * So the entries move to a new Map now and then, whose tables die young.
 */

/** They move after so many have gone, and no fewer than there are. */
export const DELETIONS_MIN = 64;
/** More stay: to move them would be a pause of its own, and so many grow old anyway. */
const MOVED_ENTRIES_MAX = 16_384;

export class ReleasingMap<Key, Value> {
  #map: Map<Key, Value> = new Map();
  #deletions = 0;
  /** Nothing moves during a walk, which would miss what changes from then on. */
  #walks = 0;

  get size(): number {
    return this.#map.size;
  }

  has(key: Key): boolean {
    return this.#map.has(key);
  }

  get(key: Key): Value | undefined {
    return this.#map.get(key);
  }

  set(key: Key, value: Value): void {
    this.#map.set(key, value);
  }

  delete(key: Key): boolean {
    if (!this.#map.delete(key)) return false;
    if (++this.#deletions >= DELETIONS_MIN && this.#mayMove()) {
      this.#map = new Map(this.#map);
      this.#deletions = 0;
    }
    return true;
  }

  clear(): void {
    this.#map.clear();
  }

  *keys(): IterableIterator<Key> {
    for (const [key] of this) yield key;
  }

  *values(): IterableIterator<Value> {
    for (const [, value] of this) yield value;
  }

  *[Symbol.iterator](): IterableIterator<[Key, Value]> {
    this.#walks++;
    try {
      yield* this.#map;
    } finally {
      this.#walks--;
    }
  }

  #mayMove(): boolean {
    const { size } = this.#map;
    return this.#walks === 0 && size <= Math.min(this.#deletions, MOVED_ENTRIES_MAX);
  }
}
