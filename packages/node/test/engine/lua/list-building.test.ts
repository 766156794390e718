/** Fast paths for building tables must match `set`, both in what scripts see and in what they are charged. */
import { describe, expect, it } from "vitest";
import { meter, stopMeter } from "../../../src/engine/lua/values/meter.ts";
import { hashString } from "../../../src/engine/lua/values/table-layout.ts";
import { LuaTable } from "../../../src/engine/lua/values/table.ts";

const AMPLE = 2 ** 40;

/** The cost of building the table and its visible state, before and after more keys are set. */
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

describe("Tables built by a fast path", () => {
  it("equal those built by setting one element at a time", () => {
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

  it("with one field equal an empty table in which that field was set", () => {
    const bySet = seen(() => {
      const table = new LuaTable();
      table.set("ok", "QUEUED");
      return table;
    });
    expect(seen(() => LuaTable.ofField("ok", hashString("ok"), "QUEUED"))).toEqual(bySet);
  });
});
