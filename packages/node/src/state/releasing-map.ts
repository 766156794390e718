/**
 * A Map that lives long, for values that come and go thousands of times a second.
 *
 * V8 gives such a Map a new table every few changes, in the old generation. Those that it has left count as living until the whole heap is
 * collected, and with them every value that they had: each small collection then moves megabytes of garbage. Here a table has only a slot,
 * which is emptied when its value goes.
 */
interface Slot<Value> {
  value: Value | undefined;
}

export class ReleasingMap<Key extends string | number, Value extends object> {
  readonly #slots: Map<Key, Slot<Value>> = new Map();

  get size(): number {
    return this.#slots.size;
  }

  has(key: Key): boolean {
    return this.#slots.has(key);
  }

  get(key: Key): Value | undefined {
    return this.#slots.get(key)?.value;
  }

  set(key: Key, value: Value): void {
    const slot = this.#slots.get(key);
    if (slot === undefined) this.#slots.set(key, { value });
    else slot.value = value;
  }

  delete(key: Key): boolean {
    const slot = this.#slots.get(key);
    if (slot === undefined) return false;
    slot.value = undefined;
    return this.#slots.delete(key);
  }

  clear(): void {
    for (const slot of this.#slots.values()) slot.value = undefined;
    this.#slots.clear();
  }

  keys(): IterableIterator<Key> {
    return this.#slots.keys();
  }

  *values(): IterableIterator<Value> {
    for (const { value } of this.#slots.values()) yield value!;
  }

  *[Symbol.iterator](): IterableIterator<[Key, Value]> {
    for (const [key, { value }] of this.#slots) yield [key, value!];
  }
}
