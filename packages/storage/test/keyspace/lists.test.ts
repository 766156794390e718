/** Applies the same operations to lists and to arrays, and compares them. Sometimes the keyspace is restored from its own snapshot. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../test/depth.ts";
import { KeyHasher } from "../../src/keyspace/entries/hash.ts";
import { LiveEntries } from "../../src/keyspace/entries/live-entries.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { Pages } from "../../src/keyspace/pages/pages.ts";
import { CollectionEntries } from "../../src/keyspace/values/collection-entries.ts";
import { defaultCollectionLimits } from "../../src/keyspace/values/collection-limits.ts";
import { Lists, type ListSide } from "../../src/keyspace/values/list/lists.ts";
import { restored, snapshotOf } from "./snapshot-taking.ts";
import { findText, range, textRange } from "./keyspace-model.ts";

const KEY = "list";
const NOW_MS = 1;

class Pair {
  keyspace = new Keyspace({ hashSeed: 7 });
  elements: string[] = [];

  get ref(): number {
    return findText(this.keyspace, KEY, NOW_MS);
  }

  push(side: ListSide, values: readonly string[]): void {
    const { writer } = this.keyspace.lists;
    const { ref } = this;
    if (ref === 0) writer.beginNew(textRange(KEY), side, NOW_MS);
    else writer.begin(ref, side);
    for (const value of values) {
      const bytes = Buffer.from(value, "latin1");
      writer.bulkRange(bytes, 0, bytes.length);
    }
    expect(writer.end()).toBe(this.ref);
    if (side === "end") this.elements.push(...values);
    else this.elements.unshift(...values.toReversed());
  }

  insert(at: number, value: string): void {
    if (this.elements.length === 0) return;
    const rank = at % (this.elements.length + 1);
    expect(this.keyspace.lists.insert(this.ref, rank, textRange(value))).toBe(this.ref);
    this.elements.splice(rank, 0, value);
  }

  replace(at: number, value: string): void {
    if (this.elements.length === 0) return;
    const rank = at % this.elements.length;
    expect(this.keyspace.lists.replace(this.ref, rank, textRange(value))).toBe(this.ref);
    this.elements[rank] = value;
  }

  remove(at: number, count: number): void {
    if (this.elements.length === 0) return;
    const rank = at % this.elements.length;
    const removable = Math.min(count, this.elements.length - rank);
    expect(this.keyspace.lists.remove(this.ref, rank, removable)).toBe(this.ref);
    this.elements.splice(rank, removable);
  }

  removeEqual(value: string, limit: number, isBackward: boolean): void {
    if (this.elements.length === 0) return;
    const { lists } = this.keyspace;
    const removed = lists.removeEqual(this.ref, textRange(value), limit, isBackward);
    const positions = this.elements.flatMap((element, position) =>
      element === value ? [position] : [],
    );
    const gone = new Set(isBackward ? positions.slice(-limit) : positions.slice(0, limit));
    expect(removed).toBe(gone.size);
    this.elements = this.elements.filter((_, position) => !gone.has(position));
  }

  restore(): void {
    const again = restored(snapshotOf(this.keyspace));
    expect(again.stateHash()).toBe(this.keyspace.stateHash());
    this.keyspace = again;
  }

  expectSame(): void {
    const { keyspace, elements, ref } = this;
    keyspace.checkInvariants();
    expect(ref === 0).toBe(elements.length === 0);
    if (ref === 0) return;
    const { lists } = keyspace;
    const { length } = elements;
    expect(lists.length(ref)).toBe(length);
    const read: string[] = [];
    const sink = {
      bulkRange: (buffer: Uint8Array, start: number, end: number) =>
        void read.push(Buffer.from(buffer.subarray(start, end)).toString("latin1")),
    };
    lists.read(ref, 0, length, sink);
    expect(read).toEqual(elements);
    read.length = 0;
    const middle = Math.floor(length / 3);
    lists.read(ref, middle, length - middle - 1, sink);
    expect(read).toEqual(elements.slice(middle, -1));
    read.length = 0;
    lists.readBackward(ref, length - 1, length - middle, sink);
    expect(read).toEqual(elements.slice(middle).toReversed());
    this.#expectFound(elements[middle]);
  }

  #expectFound(value: string): void {
    const { elements } = this;
    const { length } = elements;
    const positions = elements.flatMap((element, position) =>
      element === value ? [position] : [],
    );
    for (const isBackward of [false, true]) {
      const found: number[] = [];
      const where = { rank: isBackward ? length - 1 : 0, count: length, isBackward };
      this.keyspace.lists.search(this.ref, textRange(value), where, (rank) => {
        found.push(rank);
        return true;
      });
      expect(found).toEqual(isBackward ? positions.toReversed() : positions);
    }
  }
}

const value = fc.oneof(
  { weight: 20, arbitrary: fc.nat({ max: 9 }).map(String) },
  { weight: 10, arbitrary: fc.nat({ max: 999_999 }).map(String) },
  { weight: 20, arbitrary: fc.nat({ max: 99_999 }).map((n) => `job:${n}`) },
  {
    weight: 2,
    arbitrary: fc.constantFrom("job", "job:", "jobs", "job:1x", "job:12345678901234567890"),
  },
  {
    weight: 5,
    arbitrary: fc.constantFrom("", "-1.5", "2024-01-01", "10:20:30,5", "+49301234567890123456"),
  },
  { weight: 5, arbitrary: fc.string({ maxLength: 30, unit: "binary-ascii" }) },
  { weight: 2, arbitrary: fc.integer({ min: 200, max: 3000 }).map((n) => "x".repeat(n)) },
  { weight: 1, arbitrary: fc.constant("y".repeat(70_000)) },
);
const position = fc.nat({ max: 2000 });
const side = fc.constantFrom<ListSide>("start", "end");

type Step = (pair: Pair) => void;
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 12,
    arbitrary: fc.tuple(side, fc.array(value, { minLength: 1, maxLength: 3 })).map(
      ([at, values]) =>
        (pair: Pair) =>
          pair.push(at, values),
    ),
  },
  {
    weight: 3,
    arbitrary: fc.tuple(side, fc.array(value, { minLength: 100, maxLength: 400, size: "max" })).map(
      ([at, values]) =>
        (pair: Pair) =>
          pair.push(at, values),
    ),
  },
  {
    weight: 5,
    arbitrary: fc.tuple(position, value).map(
      ([at, v]) =>
        (pair: Pair) =>
          pair.insert(at, v),
    ),
  },
  {
    weight: 5,
    arbitrary: fc.tuple(position, value).map(
      ([at, v]) =>
        (pair: Pair) =>
          pair.replace(at, v),
    ),
  },
  {
    weight: 6,
    arbitrary: fc.tuple(position, fc.oneof(fc.nat({ max: 3 }), position)).map(
      ([at, count]) =>
        (pair: Pair) =>
          pair.remove(at, count),
    ),
  },
  {
    weight: 4,
    arbitrary: fc.tuple(value, fc.constantFrom(1, 2, 20, Infinity), fc.boolean()).map(
      ([v, limit, isBackward]) =>
        (pair: Pair) =>
          pair.removeEqual(v, limit, isBackward),
    ),
  },
  { weight: 1, arbitrary: fc.constant((pair: Pair) => pair.restore()) },
);

describe("A list", () => {
  it("matches an array model, both in the compact encoding and as a B+ tree", async () => {
    await fc.assert(
      fc.property(
        fc.constantFrom(-1, -2, -5, 128),
        fc.array(step, { maxLength: 60, size: "max" }),
        (listPackedSize, steps) => {
          const pair = new Pair();
          pair.keyspace.limits.listPackedSize = listPackedSize;
          steps.forEach((next, number) => {
            next(pair);
            if (number % 15 === 0) pair.expectSame();
          });
          pair.expectSame();
          pair.restore();
        },
      ),
      { numRuns: scaled(25) },
    );
  });

  it.each([
    [-1, 1070],
    [-2, 2166],
    [-5, 16_342],
    [128, 2166],
  ])(
    "sizes its pages (B+ tree nodes) according to list-max-listpack-size %d",
    (listPackedSize, leafBytes) => {
      const live = new LiveEntries(new KeyHasher(7), {});
      const pages = new Pages({});
      const limits = { ...defaultCollectionLimits(), listPackedSize };
      const { writer } = new Lists(new CollectionEntries(live, pages, limits));
      writer.beginNew(textRange(KEY), "end", NOW_MS);
      const element = Buffer.from("a word of 19 bytes!");
      const count = 20_000;
      for (let n = 0; n < count; n += 1) writer.bulkRange(element, 0, element.length);
      writer.end();
      const full = Math.ceil(count / Math.floor(leafBytes / (element.length + 1)));
      // The upper bound allows for the tree's inner nodes and for the page that holds the metadata.
      expect(pages.count).toBeGreaterThanOrEqual(full);
      expect(pages.count).toBeLessThan(full * 1.05 + 3);
    },
  );

  it.each(["", "element:"])("uses little memory for numbers with the prefix '%s'", (stem) => {
    const keyspace = new Keyspace({ hashSeed: 7 });
    const writer = keyspace.lists.writer.beginNew(textRange(KEY), "end", NOW_MS);
    for (let n = 0; n < 100_000; n += 1) {
      const { buffer, start, end } = range(Buffer.from(`${stem}${900_000 + n}`));
      writer.bulkRange(buffer, start, end);
    }
    writer.end();
    // For comparison, Redis 7.0 uses 5 bytes per element without the prefix and 16 bytes with it.
    expect(keyspace.blockBytes / 100_000).toBeLessThan(stem === "" ? 4.1 : 5.1);
  });
});
