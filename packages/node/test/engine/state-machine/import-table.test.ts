import { expect, test } from "vitest";
import {
  IMPORT_IDLE_MS_MAX,
  ImportTable,
} from "../../../src/engine/state-machine/imports-in-apply.ts";

test("a running import prevents the removal of expired keys until the import has been idle for longer than IMPORT_IDLE_MS_MAX", () => {
  const table = new ImportTable();
  table.begin("id", 0);
  expect(table.renew("id", IMPORT_IDLE_MS_MAX)).toBeDefined();
  const endMs = 2 * IMPORT_IDLE_MS_MAX;
  expect([endMs, endMs + 1].map((nowMs) => table.keepsExpired(nowMs))).toEqual([true, false]);
  expect([table.renew("id", endMs + 1), table.record()]).toEqual([undefined, null]);
});

test("a serialized import table restores the sequence numbers and eviction count as they were at serialization", () => {
  const table = new ImportTable();
  table.begin("id", 0);
  table.renew("id", 0)!.sequences[1] = -7;
  table.countEvicted(3);
  const record = table.record()!;
  table.renew("id", 0)!.sequences[1] = 8;
  table.restore(record);
  expect(table.renew("id", 0)).toMatchObject({
    evictedKeys: 3,
    sequences: [0, -7, 0, 0, 0, 0, 0, 0],
  });
  expect(() => table.restore([{ ...record[0], sequences: [] }])).toThrow("malformed");
});
