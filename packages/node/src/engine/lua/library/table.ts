import { NOTHING, type LuaCall, type NativeFunction } from "../values/function.ts";
import { checkLength, spendSteps, spendString, spendPieces } from "../values/meter.ts";
import { typeNameOf, type LuaValue } from "../values/value.ts";
import { describe } from "./base.ts";
import type { LuaTable } from "../values/table.ts";

const BAD_ORDER = "invalid order function for sorting";

/**
 * `table.sort`: Lua's median-of-three quicksort, step for step, so that equal elements and inconsistent comparators
 * give the same result as in Redis.
 */
class TableSort {
  readonly #call: LuaCall;
  readonly #table: LuaTable;
  readonly #order: LuaValue;

  constructor(call: LuaCall, table: LuaTable, order: LuaValue) {
    this.#call = call;
    this.#table = table;
    this.#order = order;
  }

  /** Iterative, because the comparator may itself sort, up to 200 levels deep. */
  sort(size: number): void {
    const bounds = [1, size];
    while (bounds.length > 0) {
      const high = bounds.pop()!;
      const low = bounds.pop()!;
      if (low >= high) continue;
      this.#orderPair(low, high);
      if (high - low === 1) continue;
      const middle = Math.floor((low + high) / 2);
      if (!this.#orderPair(low, middle)) this.#orderPair(middle, high);
      if (high - low === 2) continue;
      const place = this.#partition(low, high, middle);
      // The smaller half is next.
      if (place - low < high - place) bounds.push(place + 1, high, low, place - 1);
      else bounds.push(low, place - 1, place + 1, high);
    }
  }

  /** Returns true if it swapped the two. */
  #orderPair(left: number, right: number): boolean {
    const a = this.#get(left);
    const b = this.#get(right);
    if (!this.#isLess(b, a)) return false;
    this.#set(left, b);
    this.#set(right, a);
    return true;
  }

  #partition(low: number, high: number, middle: number): number {
    const pivot = this.#get(middle);
    this.#set(middle, this.#get(high - 1));
    this.#set(high - 1, pivot);
    let left = low;
    let right = high - 1;
    for (;;) {
      left++;
      while (this.#isLess(this.#get(left), pivot)) {
        if (left > high) this.#call.fail(BAD_ORDER);
        left++;
      }
      right--;
      while (this.#isLess(pivot, this.#get(right))) {
        if (right < low) this.#call.fail(BAD_ORDER);
        right--;
      }
      if (right < left) break;
      this.#exchange(left, right);
    }
    this.#exchange(high - 1, left);
    return left;
  }

  #exchange(left: number, right: number): void {
    const value = this.#get(left);
    this.#set(left, this.#get(right));
    this.#set(right, value);
  }

  #get(index: number): LuaValue {
    return this.#table.get(index);
  }

  #set(index: number, value: LuaValue): void {
    this.#call.machine.rawSet(this.#table, index, value);
  }

  #isLess(left: LuaValue, right: LuaValue): boolean {
    spendSteps(1);
    if (this.#order === undefined) return this.#call.machine.lessThan(left, right);
    const answer = this.#call.machine.callOne(this.#order, left, right);
    return answer !== undefined && answer !== false;
  }
}

/** In the order of Lua's registration list. */
export const tableFunctions: Readonly<Record<string, NativeFunction>> = {
  concat: (call) => concatenate(call),
  foreach: (call) => {
    const table = call.table(1);
    const visit = call.function(2);
    let entry = table.entryFrom(0);
    while (entry >= 0) {
      const key = table.keyAt(entry);
      const result = call.machine.callOne(visit, key, table.valueAt(entry));
      if (result !== undefined) return result;
      const next = table.positionAfter(key);
      if (next < 0) call.raise("invalid key to 'next'");
      entry = table.entryFrom(next);
    }
    return NOTHING;
  },
  foreachi: (call) => {
    const table = call.table(1);
    const size = table.length;
    const visit = call.function(2);
    for (let index = 1; index <= size; index++) {
      const result = call.machine.callOne(visit, index, table.get(index));
      if (result !== undefined) return result;
    }
    return NOTHING;
  },
  getn: (call) => call.table(1).length,
  maxn: (call) => {
    const table = call.table(1);
    let largest = 0;
    for (let entry = table.entryFrom(0); entry >= 0; entry = table.entryAfter(entry)) {
      spendSteps(1);
      const key = table.keyAt(entry);
      if (typeof key === "number" && key > largest) largest = key;
    }
    return largest;
  },
  insert: (call) => {
    const table = call.table(1);
    let end = table.length + 1;
    if (call.count === 2) {
      call.machine.rawSet(table, end, call.get(2));
      return NOTHING;
    }
    if (call.count !== 3) call.fail("wrong number of arguments to 'insert'");
    const place = call.int32(2);
    end = Math.max(end, place);
    spendSteps(end - place);
    for (let index = end; index > place; index--)
      call.machine.rawSet(table, index, table.get(index - 1));
    call.machine.rawSet(table, place, call.get(3));
    return NOTHING;
  },
  remove: (call) => {
    const table = call.table(1);
    const end = table.length;
    const place = call.optionalInt32(2, end);
    if (place < 1 || place > end) return NOTHING;
    const removed = table.get(place);
    spendSteps(end - place);
    for (let index = place; index < end; index++)
      call.machine.rawSet(table, index, table.get(index + 1));
    call.machine.rawSet(table, end, undefined);
    return removed;
  },
  setn: (call) => {
    call.table(1);
    return call.fail("'setn' is obsolete");
  },
  sort: (call) => {
    const table = call.table(1);
    const size = table.length;
    if (call.get(2) !== undefined) call.function(2);
    new TableSort(call, table, call.get(2)).sort(size);
    return NOTHING;
  },
};

function concatenate(call: LuaCall): LuaValue {
  const separator = call.optionalString(2, "");
  const table = call.table(1);
  const first = call.optionalInt32(3, 1);
  const last = call.get(4) === undefined ? table.length : call.int32(4);
  let result = "";
  let unpaid = 0;
  for (let index = first; index <= last; index++) {
    const value = table.get(index);
    if (typeof value !== "string" && typeof value !== "number") {
      const type = typeNameOf(value);
      call.fail(`invalid value (${type}) at index ${index} in table for 'concat'`);
    }
    const piece = describe(value) + (index < last ? separator : "");
    spendPieces(separator === "" ? 1 : 2);
    result += piece;
    unpaid += piece.length;
    if (unpaid > 4096) {
      spendString(unpaid);
      checkLength(result.length);
      unpaid = 0;
    }
    spendSteps(1);
  }
  spendString(unpaid);
  return result;
}
