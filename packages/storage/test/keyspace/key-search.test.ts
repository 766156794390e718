/**
 * Tests the search for a key in a page (B+ tree node). Keys with a common prefix must be found at the right rank, whatever bytes
 * follow them in the page.
 */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../test/depth.ts";
import { KeySearch } from "../../src/keyspace/pages/key-search.ts";
import { PageTree } from "../../src/keyspace/pages/page-tree.ts";
import { Pages } from "../../src/keyspace/pages/pages.ts";
import { checkTree } from "../../src/keyspace/pages/whole-tree.ts";
import { TreeRoot } from "../../src/keyspace/pages/tree-root.ts";
import { range } from "./keyspace-model.ts";

/** Byte values that provoke comparison bugs: 0x7f, 0x80 and 0xff sort differently if read as signed, and 0 looks like padding. */
const edgeBytes = fc.array(fc.constantFrom(0, 1, 0x7f, 0x80, 0xff), { maxLength: 5 });
const edges = fc.oneof(
  { weight: 40, arbitrary: edgeBytes },
  { weight: 1, arbitrary: edgeBytes.map((bytes) => [...bytes, ...Buffer.alloc(250, 1)]) },
);
const valueBytes = fc.oneof(
  { weight: 40, arbitrary: fc.nat(3) },
  { weight: 1, arbitrary: fc.constantFrom(247, 248, 20_000) },
);
/** Prefix lengths around the boundaries of the machine words that the search compares, and around the limit of a one-byte length. */
const sharedBytes = fc.constantFrom(1, 3, 4, 6, 8, 14, 21, 24, 244);

describe("Keys with a common prefix", () => {
  it.each(["key", "pair"] as const)(
    "are found at their ranks in a tree of %s elements",
    async (element) => {
      const lengths = { minLength: 50, maxLength: 400, size: "max" } as const;
      const added = fc.array(fc.tuple(edges, valueBytes), lengths);
      await fc.assert(
        fc.property(sharedBytes, added, fc.array(edges, lengths), (shared, pairs, others) => {
          const keyOf = (rest: number[]): Buffer =>
            Buffer.concat([Buffer.alloc(shared, 0x80), Buffer.from(rest)]);
          const pages = new Pages({});
          const tree = new PageTree(pages, {
            element,
            leafBytesMax: shared % 2 === 0 ? 1000 : 100,
          });
          const root = new TreeRoot();
          for (const [rest, length] of pairs) {
            const value = element === "pair" ? range(Buffer.alloc(length, 0xff)) : null;
            tree.put(root, range(keyOf(rest)), value);
          }
          checkTree(pages, tree.shape, root);
          const stored = [...new Set(pairs.map(([rest]) => keyOf(rest).toString("hex")))];
          const sought = [...pairs.map(([rest]) => rest), ...others].map(keyOf);
          const found = sought.map((key) => [tree.find(root, key, 0, key.length), tree.at.rank]);
          const expected = sought
            .map((key) => key.toString("hex"))
            .map((key) => [stored.includes(key), stored.filter((other) => other < key).length]);
          expect(found).toEqual(expected);
        }),
        { numRuns: scaled(30) },
      );
    },
  );

  it("are skipped correctly by a search for a greater key, even at the end of a Buffer, where a full machine word cannot be read", () => {
    const pages = new Pages({});
    const { entries } = pages.live.store;
    const count = 3000;
    const bytes = Buffer.from("\u0007stream1".repeat(count), "latin1");
    // A page (B+ tree node) this large gets its own Buffer, so no bytes follow the last key.
    const page = pages.find(pages.make(bytes.length));
    entries.writeValue(page, bytes, 0, bytes.length);
    const search = new KeySearch();
    search.seek(Buffer.from("stream2"), 0, 7);
    expect([search.open(entries, page).run(0, false, 0), search.passed]).toEqual([
      bytes.length,
      count,
    ]);
  });
});
