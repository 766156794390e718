/**
 * Tables with the layout of Lua 5.1: an array part for keys from 1, and a hash part in which colliding entries take
 * free slots from the end. The layout decides the order of `pairs` and the result of `#` for an array with holes, so it
 * is followed exactly to match Redis on every node.
 */
import { bitsFor, chooseArraySize, countElements, countIndex, hashString } from "./table-layout.ts";
import { ENTRY_BYTES, spendBytes, spendSteps, spendWork } from "./meter.ts";
import { LuaObject, nils, type LuaTypeName, type LuaValue, type Tracer } from "./value.ts";

/** A hash entry takes three elements: key, value, and the index of the next entry in its chain or -1. */
const ENTRY = 3;
const TABLE_BYTES = 100;
/** The shared empty hash part. It is never written. */
const NO_ENTRIES = freeEntries(1);
/** The cost of the rehash that the first insert into an empty table triggers. */
const EMPTY_REHASH_STEPS = 2;
const NO_ELEMENTS = nils(0);
/** Chain entries that can be traversed free of charge. */
const FREE_PASSES = 16;
/** Empty slots that can be skipped, and key bytes that can be compared, free of charge. */
const FREE_SKIPPED_SLOTS = 64;
const FREE_KEY_BYTES = 256;
const MAX_INT = 2 ** 31 - 1;

const double = new Float64Array(1);
const doubleWords = new Uint32Array(double.buffer);

export interface SavedValues {
  /** Whether a script could see a different value now. It charges nothing. */
  hasChanged(): boolean;
  restore(): void;
}

export class LuaTable extends LuaObject {
  metatable: LuaTable | null = null;
  /** Scripts cannot change a read-only table, even with `rawset`. */
  isReadonly = false;
  #array: LuaValue[] = NO_ELEMENTS;
  #entries: LuaValue[] = NO_ENTRIES;
  /** The hash size minus one. */
  #mask = 0;
  /** No entry at or after this index is free. */
  #lastFree = 0;
  /** The hash entry that `entryFrom` found last. */
  #cursor = 0;

  /** The initial sizes affect the iteration order. */
  constructor(arraySize = 0, hashSize = 0) {
    super();
    spendBytes(TABLE_BYTES);
    if (arraySize > 0) this.#growArray(arraySize);
    if (hashSize > 0) this.#replaceEntries(hashSize);
  }

  get typeName(): LuaTypeName {
    return "table";
  }

  get arraySize(): number {
    return this.#array.length;
  }

  /** The capacity of the hash part. */
  get hashSize(): number {
    return this.#entries === NO_ENTRIES ? 0 : this.#mask + 1;
  }

  get(key: LuaValue): LuaValue {
    if (typeof key === "string") return this.getString(key, hashString(key));
    if (typeof key === "number") {
      const array = this.#array;
      if (key > 0 && key <= array.length && (key | 0) === key) return array[key - 1];
    }
    const at = this.#find(key, this.#mainPosition(key));
    return at < 0 ? undefined : this.#entries[at + 1];
  }

  /** Takes a precomputed hash, as string constants have. */
  getString(key: string, hash: number): LuaValue {
    spendKey(key, 1);
    const entries = this.#entries;
    const main = (hash & this.#mask) * ENTRY;
    if (entries[main] === key) return entries[main + 1];
    const at = this.#findBehind(key, main);
    return at < 0 ? undefined : entries[at + 1];
  }

  /** Returns false for a nil or NaN key. Ignores metatables and `isReadonly`. */
  set(key: LuaValue, value: LuaValue): boolean {
    if (typeof key === "number" && key > 0 && key <= this.#array.length && (key | 0) === key) {
      this.#array[key - 1] = value;
      return true;
    }
    const main = this.#mainPosition(key);
    const at = this.#find(key, main);
    if (at >= 0 && key !== undefined) {
      this.#entries[at + 1] = value;
      return true;
    }
    if (key === undefined || Number.isNaN(key)) return false;
    this.#insert(key, main, value);
    return true;
  }

  setString(key: string, hash: number, value: LuaValue): void {
    spendKey(key, 1);
    const main = (hash & this.#mask) * ENTRY;
    const at = this.#find(key, main);
    if (at >= 0) this.#entries[at + 1] = value;
    else this.#insert(key, main, value);
  }

  /**
   * Appends to a list that has `count` elements and no other keys. Layout and charges equal those of `set`, without the
   * lookup.
   */
  append(count: number, value: LuaValue): void {
    const size = this.#array.length;
    if (count === size) {
      spendSteps(EMPTY_REHASH_STEPS + (size >>> 2));
      this.#growArray(size === 0 ? 1 : 2 * size);
    }
    this.#array[count] = value;
  }

  /** A table with one field, laid out and charged as if the field were set in an empty table. */
  static ofField(name: string, hash: number, value: LuaValue): LuaTable {
    spendSteps(EMPTY_REHASH_STEPS);
    const table = new LuaTable(0, 1);
    table.setString(name, hash, value);
    return table;
  }

  /** The result of `#`: a key whose successor has no value, or 0. */
  get length(): number {
    const array = this.#array;
    const size = array.length;
    if (size === 0 || array[size - 1] !== undefined) {
      return this.#entries === NO_ENTRIES ? size : this.#lengthBehind(size);
    }
    let known = 0;
    let missing = size;
    while (missing - known > 1) {
      const middle = (known + missing) >>> 1;
      if (array[middle - 1] === undefined) missing = middle;
      else known = middle;
    }
    return known;
  }

  /** The number of keys that have a value. It charges nothing. */
  countEntries(): number {
    const entries = this.#entries;
    let count = 0;
    for (const value of this.#array) if (value !== undefined) count++;
    for (let at = 1; at < entries.length; at += ENTRY) if (entries[at] !== undefined) count++;
    return count;
  }

  /** Grows the array part to at least `size`. */
  reserveArray(size: number): void {
    if (size > this.#array.length) {
      this.#resize(size, this.hashSize);
    }
  }

  /**
   * For iteration: `entryFrom` finds the first entry at or after a position, `keyAt` and `valueAt` read it, and
   * `positionAfter` resumes from a key. Positions start at 0, and -1 means none.
   */
  positionAfter(key: LuaValue): number {
    if (key === undefined) return 0;
    const size = this.#array.length;
    if (typeof key === "number" && key > 0 && key <= size && (key | 0) === key) return key;
    if (typeof key === "string") spendKey(key, 1);
    const at =
      this.#entries[this.#cursor] === key ? this.#cursor : this.#find(key, this.#mainPosition(key));
    return at < 0 ? -1 : size + at + ENTRY;
  }

  entryFrom(position: number): number {
    const array = this.#array;
    const size = array.length;
    const entries = this.#entries;
    const end = size + entries.length;
    let at = position;
    while (at < size && array[at] === undefined) at++;
    if (at >= size) while (at < end && entries[at - size + 1] === undefined) at += ENTRY;
    // An emptied table keeps its slots, and skipping them is work.
    if (at - position > FREE_SKIPPED_SLOTS) spendWork((at - position) >>> 3);
    if (at >= end) return -1;
    if (at >= size) this.#cursor = at - size;
    return at;
  }

  /** The entry after the one at `position`. */
  entryAfter(position: number): number {
    return this.entryFrom(position + (position < this.#array.length ? 1 : ENTRY));
  }

  keyAt(position: number): LuaValue {
    const size = this.#array.length;
    return position < size ? position + 1 : this.#entries[position - size];
  }

  valueAt(position: number): LuaValue {
    const size = this.#array.length;
    return position < size ? this.#array[position] : this.#entries[position - size + 1];
  }

  /** Saves the table, including its layout, on which charges depend. Passes every contained value to `reach`. */
  save(reach: (value: LuaValue) => void): SavedValues {
    const { metatable } = this;
    const array = copyOf(this.#array);
    const entries = copyOf(this.#entries);
    const [mask, lastFree, cursor] = [this.#mask, this.#lastFree, this.#cursor];
    for (const value of [...array, ...entries, metatable ?? undefined]) reach(value);
    return {
      hasChanged: () =>
        this.metatable !== metatable ||
        !haveSameFields([array, entries], [this.#array, this.#entries]),
      restore: () => {
        this.metatable = metatable;
        this.#array = copyOf(array);
        this.#entries = copyOf(entries);
        this.#mask = mask;
        this.#lastFree = lastFree;
        this.#cursor = cursor;
      },
    };
  }

  trace(tracer: Tracer): void {
    tracer.addObject(TABLE_BYTES + this.#array.length * 8 + this.hashSize * ENTRY_BYTES);
    tracer.reachValues(this.#array);
    tracer.reachValues(this.#entries);
    if (this.metatable !== null) tracer.reachValues([this.metatable]);
  }

  /** The key's slot if there is no collision. */
  #mainPosition(key: LuaValue): number {
    if (typeof key === "string") return (hashString(key) & this.#mask) * ENTRY;
    if (typeof key === "number") {
      // The sign of a computed NaN depends on the CPU, and must not decide what a lookup is charged.
      if (key === 0 || Number.isNaN(key)) return 0;
      double[0] = key;
      return (((doubleWords[0] + doubleWords[1]) >>> 0) % (this.#mask | 1)) * ENTRY;
    }
    if (typeof key === "boolean") return ((key ? 1 : 0) & this.#mask) * ENTRY;
    return key === undefined ? 0 : (key.identity % (this.#mask | 1)) * ENTRY;
  }

  #find(key: LuaValue, main: number): number {
    return this.#entries[main] === key ? main : this.#findBehind(key, main);
  }

  /** Long chains are charged, because a script can choose keys that collide. */
  #findBehind(key: LuaValue, main: number): number {
    const entries = this.#entries;
    let at = entries[main + 2] as number;
    let passed = 0;
    while (at >= 0 && entries[at] !== key) {
      at = entries[at + 2] as number;
      passed++;
    }
    if (passed > FREE_PASSES) spendSteps(passed);
    if (typeof key === "string") spendKey(key, passed);
    return at;
  }

  /** The key must be absent. */
  #insert(key: LuaValue, main: number, value: LuaValue): void {
    const entries = this.#entries;
    let at = main;
    if (entries[main + 1] !== undefined || entries === NO_ENTRIES) {
      const free = this.#takeFree();
      if (free < 0) {
        this.#rehash(key);
        this.set(key, value);
        return;
      }
      const owner = this.#mainPosition(entries[main]);
      if (owner === main) {
        entries[free + 2] = entries[main + 2];
        entries[main + 2] = free;
        at = free;
      } else {
        // The occupant is not in its main position, so move it to the free slot.
        let previous = owner;
        while (entries[previous + 2] !== main) previous = entries[previous + 2] as number;
        entries[previous + 2] = free;
        entries[free] = entries[main];
        entries[free + 1] = entries[main + 1];
        entries[free + 2] = entries[main + 2];
        entries[main + 2] = -1;
      }
    }
    entries[at] = key;
    entries[at + 1] = value;
  }

  #takeFree(): number {
    while (this.#lastFree > 0) {
      this.#lastFree -= ENTRY;
      if (this.#entries[this.#lastFree] === undefined) return this.#lastFree;
    }
    return -1;
  }

  /** Resizes both parts to fit one more key. */
  #rehash(extra: LuaValue): void {
    spendSteps((this.#mask + 1) * 2 + (this.#array.length >>> 2));
    let indexes = countElements(this.#array);
    let total = indexes + 1;
    const entries = this.#entries;
    for (let at = 0; at < entries.length; at += ENTRY) {
      if (entries[at + 1] === undefined) continue;
      indexes += countIndex(entries[at]);
      total++;
    }
    indexes += countIndex(extra);
    const { size, count } = chooseArraySize(indexes);
    this.#resize(size, total - count);
  }

  #resize(arraySize: number, hashSize: number): void {
    const entries = this.#entries;
    const array = this.#array;
    const oldSize = array.length;
    if (arraySize > oldSize) this.#growArray(arraySize);
    this.#replaceEntries(hashSize);
    if (arraySize < oldSize) {
      this.#array = array.slice(0, arraySize);
      for (let at = arraySize; at < oldSize; at++) {
        if (array[at] !== undefined) this.set(at + 1, array[at]);
      }
    }
    for (let at = entries.length - ENTRY; at >= 0; at -= ENTRY) {
      if (entries[at + 1] !== undefined) this.set(entries[at], entries[at + 1]);
    }
  }

  #growArray(size: number): void {
    spendBytes((size - this.#array.length) * 8);
    const array = this.#array;
    const grown = nils(size);
    for (let at = 0; at < array.length; at++) grown[at] = array[at];
    this.#array = grown;
  }

  #replaceEntries(count: number): void {
    this.#cursor = 0;
    if (count === 0) {
      this.#entries = NO_ENTRIES;
      this.#mask = 0;
      this.#lastFree = 0;
      return;
    }
    const size = 1 << bitsFor(count);
    spendBytes(size * ENTRY_BYTES);
    const entries = freeEntries(size);
    this.#entries = entries;
    this.#mask = size - 1;
    this.#lastFree = entries.length;
  }

  #lengthBehind(size: number): number {
    const has = (key: number): boolean => this.get(key) !== undefined;
    let known = size;
    let next = size + 1;
    while (has(next)) {
      known = next;
      next *= 2;
      if (next > MAX_INT) {
        // The script has set exactly the probed keys, so fall back to a linear search.
        known = 1;
        while (has(known)) known++;
        spendSteps(known);
        return known - 1;
      }
    }
    while (next - known > 1) {
      const middle = Math.floor((known + next) / 2);
      if (has(middle)) known = middle;
      else next = middle;
    }
    return known;
  }
}

type Parts = [array: LuaValue[], entries: LuaValue[]];

/** Compares two tables by their parts. A field that was added and removed again changes only the layout. */
function haveSameFields(one: Parts, other: Parts): boolean {
  if (areEqual(one[0], other[0]) && areEqual(one[1], other[1])) return true;
  const fields = fieldsOf(...one);
  const others = fieldsOf(...other);
  if (fields.size !== others.size) return false;
  return [...fields].every(([key, value]) => Object.is(others.get(key), value));
}

function areEqual(one: LuaValue[], other: LuaValue[]): boolean {
  if (one.length !== other.length) return false;
  for (let at = 0; at < one.length; at++) if (!Object.is(one[at], other[at])) return false;
  return true;
}

function fieldsOf(array: LuaValue[], entries: LuaValue[]): Map<LuaValue, LuaValue> {
  const fields = new Map<LuaValue, LuaValue>();
  for (const [at, value] of array.entries()) if (value !== undefined) fields.set(at + 1, value);
  for (let at = 0; at < entries.length; at += ENTRY) {
    if (entries[at + 1] !== undefined) fields.set(entries[at], entries[at + 1]);
  }
  return fields;
}

function copyOf(part: LuaValue[]): LuaValue[] {
  return part === NO_ELEMENTS || part === NO_ENTRIES ? part : part.slice();
}

/** Charges for comparing a long key this many times. */
function spendKey(key: string, comparisons: number): void {
  if (key.length > FREE_KEY_BYTES) spendWork(comparisons * (key.length >>> 8));
}

function freeEntries(count: number): LuaValue[] {
  const entries = nils(count * ENTRY);
  for (let at = 2; at < entries.length; at += ENTRY) entries[at] = -1;
  return entries;
}
