/**
 * A long-lived Map for values that are added and deleted thousands of times a second.
 *
 * V8 reallocates a Map's table every few changes, in the same GC generation as the previous table. Discarded old-generation tables keep
 * their keys and values alive until a full collection, so minor collections copy garbage and full ones become more frequent. This class
 * therefore moves its entries to a new Map periodically, whose tables die young.
 */

/** The entries move after this many deletions, and only once the deletions are at least as many as the remaining entries. */
export const DELETIONS_MIN = 64;
/** A larger map is not copied: the copy would be a pause itself, and so many entries reach the old generation anyway. */
const MOVED_ENTRIES_MAX = 16_384;

export class ReleasingMap<Key, Value> {
  #map: Map<Key, Value> = new Map();
  #deletions = 0;
  /** Active iterations. The map is not replaced during one, because the iterator would miss later changes. */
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
