/** Short ways to make tables: they have to come out as by `set`, in what scripts see and in what they pay. */
import { describe, expect, it } from "vitest";
import { meter, stopMeter } from "../../../src/engine/lua/values/meter.ts";
import { hashString } from "../../../src/engine/lua/values/string-hash.ts";
import { LuaTable } from "../../../src/engine/lua/values/table.ts";

const AMPLE = 2 ** 40;

/** What making it has cost, and what can be seen of it, also after more was put into it. */
function seen(make: () => LuaTable): unknown {
  meter.stepsLeft = AMPLE;
  meter.bytesLeft = AMPLE;
  try {
    const table = make();
    const paid = [meter.stepsLeft, meter.bytesLeft];
    const looks = [look(table)];
    for (const key of ["ok", 3, "later", 1, 70]) {
      table.set(key, `${key}`);
      looks.push(look(table));
    }
    return { paid, looks, paidAfterwards: [meter.stepsLeft, meter.bytesLeft] };
  } finally {
    stopMeter();
  }
}

function look(table: LuaTable): unknown {
  const entries: unknown[] = [];
  for (let at = table.entryFrom(0); at >= 0; at = table.entryAfter(at)) {
    entries.push([table.keyAt(at), table.valueAt(at)]);
  }
  return { length: table.length, arraySize: table.arraySize, entries };
}

describe("Tables that are made in a short way", () => {
  it("are those that setting one element after the other would make", () => {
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

  it("have one field as if it had been set in an empty one", () => {
    const bySet = seen(() => {
      const table = new LuaTable();
      table.set("ok", "QUEUED");
      return table;
    });
    expect(seen(() => LuaTable.ofField("ok", hashString("ok"), "QUEUED"))).toEqual(bySet);
  });
});
