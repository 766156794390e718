/**
 * The fast paths for building Lua tables must behave like `LuaTable.set`, both in what a script sees and in the costs that it is
 * charged.
 */
import { describe, expect, it } from "vitest";
import { meter, stopMeter } from "../../../src/engine/lua/values/meter.ts";
import { hashString } from "../../../src/engine/lua/values/table-layout.ts";
import { LuaTable } from "../../../src/engine/lua/values/table.ts";

const AMPLE = 2 ** 40;

/** Builds a table, and returns the costs charged and the table's visible state, both before and after more keys are set. */
function seen(make: () => LuaTable): unknown {
  meter.stepsLeft = AMPLE;
  meter.bytesLeft = AMPLE;
  try {
    const table = make();
    const paid = [meter.stepsLeft, meter.bytesLeft];
    const looks = [visibleState(table)];
    for (const key of ["ok", 3, "later", 1, 70]) {
      table.set(key, `${key}`);
      looks.push(visibleState(table));
    }
    return { paid, looks, paidAfterwards: [meter.stepsLeft, meter.bytesLeft] };
  } finally {
    stopMeter();
  }
}

function visibleState(table: LuaTable): unknown {
  const entries: unknown[] = [];
  for (let at = table.entryFrom(0); at >= 0; at = table.entryAfter(at)) {
    entries.push([table.keyAt(at), table.valueAt(at)]);
  }
  return { length: table.length, arraySize: table.arraySize, entries };
}

describe("A Lua table that is built by a fast path", () => {
  it("with `append` has the same contents and costs as a table whose elements are set one at a time", () => {
    for (let count = 0; count <= 70; count++) {
      const numbers = Array.from({ length: count }, (_, at) => at);
      const bySet = seen(() => {
        const table = new LuaTable();
        for (const at of numbers) table.set(at + 1, `value ${at}`);
        return table;
      });
      const appended = seen(() => {
        const table = new LuaTable();
        for (const at of numbers) table.append(at, `value ${at}`);
        return table;
      });
      expect(appended).toEqual(bySet);
    }
  });

  it("with `ofField` has the same contents and costs as an empty table in which that field is set", () => {
    const bySet = seen(() => {
      const table = new LuaTable();
      table.set("ok", "QUEUED");
      return table;
    });
    expect(seen(() => LuaTable.ofField("ok", hashString("ok"), "QUEUED"))).toEqual(bySet);
  });
});
