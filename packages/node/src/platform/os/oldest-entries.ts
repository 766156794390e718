/**
 * Finds the oldest key of a Map. A new V8 iterator must skip all deleted entries first, which takes 45 µs per eviction
 * in a map of a million, against 3 µs for the rest of the work. So entries are fetched in batches.
 */
const TAKEN_AT_ONCE = 1024;

interface Entries<Key, Value> extends Iterable<[Key, Value]> {
  get(key: Key): Value | undefined;
}

export class OldestEntries<Key, Value extends object> {
  readonly #map: Entries<Key, Value>;
  /** The current batch, with the oldest entry last. */
  readonly #taken: (readonly [Key, Value])[] = [];

  /** A key that is deleted and set again must get a new value object, because stale entries are detected by identity. */
  constructor(map: Entries<Key, Value>) {
    this.#map = map;
  }

  /** Returns undefined if the map is empty. */
  key(): Key | undefined {
    for (let last = this.#taken.at(-1); last !== undefined; last = this.#taken.at(-1)) {
      if (this.#map.get(last[0]) === last[1]) return last[0];
      this.#taken.pop();
    }
    for (const entry of this.#map) if (this.#taken.push(entry) === TAKEN_AT_ONCE) break;
    this.#taken.reverse();
    return this.#taken.at(-1)?.[0];
  }
}
