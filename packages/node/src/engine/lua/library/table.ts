import { NOTHING, type LuaCall, type NativeFunction } from "../values/function.ts";
import { checkLength, spendSteps, spendString, spendPieces } from "../values/meter.ts";
import { typeNameOf, type LuaValue } from "../values/value.ts";
import { describe } from "./base.ts";
import { sortTable } from "./table-sort.ts";

/** In the order of Lua's registration list. */
export const tableFunctions: Readonly<Record<string, NativeFunction>> = {
  concat: (call) => concatenate(call),
  foreach: (call) => {
    const table = call.table(1);
    const visit = call.function(2);
    let entry = table.entryFrom(0);
    while (entry >= 0) {
      const key = table.keyAt(entry);
      const result = call.callOne(visit, key, table.valueAt(entry));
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
      const result = call.callOne(visit, index, table.get(index));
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
      call.rawSet(table, end, call.get(2));
      return NOTHING;
    }
    if (call.count !== 3) call.fail("wrong number of arguments to 'insert'");
    const place = call.int32(2);
    end = Math.max(end, place);
    spendSteps(end - place);
    for (let index = end; index > place; index--) call.rawSet(table, index, table.get(index - 1));
    call.rawSet(table, place, call.get(3));
    return NOTHING;
  },
  remove: (call) => {
    const table = call.table(1);
    const end = table.length;
    const place = call.optionalInt32(2, end);
    if (place < 1 || place > end) return NOTHING;
    const removed = table.get(place);
    spendSteps(end - place);
    for (let index = place; index < end; index++) call.rawSet(table, index, table.get(index + 1));
    call.rawSet(table, end, undefined);
    return removed;
  },
  setn: (call) => {
    call.table(1);
    return call.fail("'setn' is obsolete");
  },
  sort: (call) => {
    sortTable(call);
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
