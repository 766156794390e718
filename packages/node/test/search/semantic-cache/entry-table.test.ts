/** Tests the semantic cache's entry table and its hash-indexed trees, including hash collisions and tables of thousands of entries. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  cacheEntryKey,
  namespacePrefix,
} from "../../../src/search/semantic-cache/cache-namespace.ts";
import { CacheEntryTable } from "../../../src/search/semantic-cache/entry-table.ts";
import { RowTrees } from "../../../src/search/semantic-cache/row-trees.ts";
import { NO_ROW, WordRows } from "../../../src/search/semantic-cache/word-rows.ts";

const NAMESPACE = { model: "gpt", scope: "a:b", conversation: "" };

const byRest = (one: number, other: number): number => (one % 5) - (other % 5);

test("RowTrees finds all rows with a given hash in sorted order, after random additions and removals with colliding hashes", async () => {
  const hash = fc.oneof(fc.nat(7), fc.nat(2 ** 31 - 1));
  const change = fc.record({ hash, isRemoval: fc.constantFrom(false, false, true) });
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 200, size: "max" }), (changes) => {
      const trees = new RowTrees(new WordRows(3), 0, byRest);
      const byHash = new Map<number, Set<number>>();
      for (const [index, { hash, isRemoval }] of changes.entries()) {
        const rows = byHash.get(hash) ?? new Set();
        byHash.set(hash, rows);
        const [first] = rows;
        if (isRemoval && first !== undefined) {
          trees.remove(first);
          rows.delete(first);
        } else {
          trees.add(index + 1, hash);
          rows.add(index + 1);
        }
      }
      for (const [hash, rows] of byHash) {
        const found = new Set<number>();
        for (let row = trees.first(hash); row !== NO_ROW; row = trees.after(row)) found.add(row);
        expect([...found]).toEqual([...rows].toSorted(byRest));
      }
    }),
  );
});

test("the entry table adds, finds and removes thousands of entries, whether their IDs are UUIDs or free text", () => {
  const table = new CacheEntryTable();
  const ids = Array.from({ length: 4000 }, (_, at) =>
    at % 3 === 0 ? `by hand: ${at}` : crypto.randomUUID(),
  );
  const about = { dimensions: 2, question: "why?" };
  const add = (id: string): number => table.add(namespacePrefix(NAMESPACE), id, about);
  for (const id of ids) table.remove(add(id));
  for (const id of ids) add(id);
  for (const id of ids.slice(2000)) table.remove(table.find(namespacePrefix(NAMESPACE), id));
  expect(table.count).toBe(2000);
  const [kept, gone] = [ids.slice(0, 2000), ids.slice(2000)];
  expect(kept.map((id) => [...table.byId(id)].map((row) => table.keyOf(row)))).toEqual(
    kept.map((id) => [cacheEntryKey(NAMESPACE, id)]),
  );
  expect(gone.flatMap((id) => [...table.byId(id)])).toEqual([]);
  const newestFirst = Array.from(table.byQuestion(NAMESPACE, "why?"), (row) => table.idOf(row));
  expect(newestFirst).toEqual(kept.toSorted().toReversed());
});

test("RowTrees reads fewer than 500 memory words per addition or removal, even among 20,000 rows with the same hash", () => {
  let reads = 0;
  let readsMax = 0;
  const rows = new (class extends WordRows {
    override get(row: number, word: number): number {
      readsMax = Math.max(readsMax, ++reads);
      return super.get(row, word);
    }
  })(3);
  const trees = new RowTrees(rows, 0, (one, other) => other - one);
  for (let row = 1; row <= 20_000; row++, reads = 0) trees.add(row, 0x5555_5555);
  expect(trees.after(trees.first(0x5555_5555))).toBe(19_999);
  for (let row = 1; row <= 20_000; row++, reads = 0) trees.remove(row);
  expect(trees.first(0x5555_5555)).toBe(NO_ROW);
  expect(readsMax).toBeLessThan(500);
});

test("the entry table treats the same ID in different namespaces as separate entries", () => {
  const table = new CacheEntryTable();
  const prefixes = Array.from({ length: 500 }, (_, at) =>
    namespacePrefix({ ...NAMESPACE, model: `${at}` }),
  );
  const rows = prefixes.map((prefix) => table.add(prefix, "1", { dimensions: 2, question: "" }));
  for (const row of rows) if (row % 3 === 0) table.remove(row);
  const found = prefixes.map((prefix) => table.find(prefix, "1"));
  expect(found).toEqual(rows.map((row) => (row % 3 === 0 ? NO_ROW : row)));
});

test("the entry table lists namespaces by descending number of entries", () => {
  const table = new CacheEntryTable();
  const sizes = [3, 1, 6, 2, 4];
  for (const size of sizes) {
    const place = { model: `${size}`, scope: "", conversation: "" };
    const add = (id: number, dimensions: number): number =>
      table.add(namespacePrefix(place), `${id}`, { dimensions, question: null });
    const gone = add(0, 3);
    for (let id = 1; id < size; id++) add(id, 2);
    // The last entry of the largest namespace has a different number of dimensions, and must still be counted in the same
    // namespace.
    add(size, size === 6 ? 4 : 2);
    table.remove(gone);
  }
  expect([...table.spaces.places()].map(({ place, count }) => [place.model, count])).toEqual([
    ["6", 6],
    ["4", 4],
    ["3", 3],
    ["2", 2],
    ["1", 1],
  ]);
});
