/**
 * The key of a Map that was set longest ago. An iterator finds it only behind all that were deleted before it: where the oldest of a
 * million goes for each new one, that takes 45 µs, and all else 3. So some are taken at once.
 */
const TAKEN_AT_ONCE = 1024;

interface Entries<Key, Value> extends Iterable<[Key, Value]> {
  get(key: Key): Value | undefined;
}

export class OldestEntries<Key, Value extends object> {
  readonly #map: Entries<Key, Value>;
  /** The oldest last. */
  readonly #taken: (readonly [Key, Value])[] = [];

  /** A key that is deleted and set again has another value. */
  constructor(map: Entries<Key, Value>) {
    this.#map = map;
  }

  /** Undefined: there is none. */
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
