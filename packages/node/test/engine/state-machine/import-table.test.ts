import { expect, test } from "vitest";
import {
  IMPORT_IDLE_MS_MAX,
  IMPORTED_NAME_BYTES_MAX,
  IMPORTED_NAMES_MAX,
  importedName,
  ImportTable,
} from "../../../src/engine/state-machine/import-table.ts";

const keyOf = (name: string, database = 0) =>
  [database, Buffer.from(name), 0, name.length] as const;

test("an import runs until it has been idle for longer than IMPORT_IDLE_MS_MAX", () => {
  const table = new ImportTable();
  table.begin("id", 0);
  expect(table.renew("id", IMPORT_IDLE_MS_MAX)).toBeDefined();
  const endMs = 2 * IMPORT_IDLE_MS_MAX;
  expect([endMs, endMs + 1].map((nowMs) => table.isRunning(nowMs))).toEqual([true, false]);
  expect([table.renew("id", endMs + 1), table.record()]).toEqual([undefined, null]);
});

test("a serialized import table restores the sequence numbers and eviction count as they were at serialization", () => {
  const table = new ImportTable();
  table.begin("id", 0);
  table.renew("id", 0)!.sequences[1] = -7;
  for (const name of ["a", "b", "c"]) table.countEvicted(false, ...keyOf(name));
  const record = table.record()!;
  table.renew("id", 0)!.sequences[1] = 8;
  table.restore(record);
  expect(table.renew("id", 0)).toMatchObject({
    evictedKeys: 3,
    sequences: [0, -7, 0, 0, 0, 0, 0, 0],
  });
  expect(() => table.restore([{ ...record[0], sequences: [] }])).toThrow("malformed");
});

test("an import keeps the expired keys that it has written, also after a restore, and no others", () => {
  const table = new ImportTable();
  table.begin("id", 0);
  const long = "l".repeat(IMPORTED_NAME_BYTES_MAX + 1);
  for (const name of ["shop:1", long])
    table.renew("id", 0)!.names!.add(importedName(...keyOf(name)));
  table.restore(table.record());
  const keys = [keyOf("shop:1"), keyOf(long), keyOf("shop:1", 1), keyOf("shop:2")];
  expect(keys.map((key) => table.keeps(0, ...key))).toEqual([true, true, false, false]);
  expect(table.keeps(IMPORT_IDLE_MS_MAX + 1, ...keys[0])).toBe(false);
});

test("beyond IMPORTED_NAMES_MAX names, an import keeps all of its keys and still none with another prefix", () => {
  const table = new ImportTable();
  table.begin("id", 0);
  const names = Array.from({ length: 5 * IMPORTED_NAMES_MAX }, (_, at) => `shop:${at * 7919}`);
  for (const name of names) table.renew("id", 0)!.names!.add(importedName(...keyOf(name)));
  expect(table.record()![0].names!.names.length).toBeLessThanOrEqual(IMPORTED_NAMES_MAX);
  expect(names.filter((name) => !table.keeps(0, ...keyOf(name)))).toEqual([]);
  expect(table.keeps(0, ...keyOf("cache:1"))).toBe(false);
});

test("an import that began below feature level 13 keeps all expired keys", () => {
  const table = new ImportTable();
  table.begin("id", 0, false);
  table.restore(table.record());
  expect(table.keeps(0, ...keyOf("any"))).toBe(true);
});

test("a quota's eviction counts only for an import that has written the key", () => {
  const table = new ImportTable();
  table.begin("id", 0);
  table.renew("id", 0)!.names!.add(importedName(...keyOf("own")));
  for (const name of ["own", "other"]) table.countEvicted(true, ...keyOf(name));
  expect(table.renew("id", 0)!.evictedKeys).toBe(1);
});
