import type { LuaCall } from "../values/function.ts";
import { spendSteps } from "../values/meter.ts";
import type { LuaTable } from "../values/table.ts";
import type { LuaValue } from "../values/value.ts";

const BAD_ORDER = "invalid order function for sorting";

/**
 * `table.sort`: Lua's median-of-three quicksort, step for step, so that equal elements and inconsistent comparators
 * give the same result as in Redis.
 */
export function sortTable(call: LuaCall): void {
  const table = call.table(1);
  const size = table.length;
  if (call.get(2) !== undefined) call.function(2);
  new TableSort(call, table, call.get(2)).sort(size);
}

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
    this.#call.rawSet(this.#table, index, value);
  }

  #isLess(left: LuaValue, right: LuaValue): boolean {
    spendSteps(1);
    if (this.#order === undefined) return this.#call.lessThan(left, right);
    const answer = this.#call.callOne(this.#order, left, right);
    return answer !== undefined && answer !== false;
  }
}
