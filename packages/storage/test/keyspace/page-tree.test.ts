/** Applies the same operations to a B+ tree (whose nodes are called pages) and to an array, and compares the results. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../test/depth.ts";
import { heldBytes } from "../../src/keyspace/entries/store.ts";
import { Pages } from "../../src/keyspace/pages/pages.ts";
import { PageTree } from "../../src/keyspace/pages/page-tree.ts";
import { prefixBytes, writePrefix } from "../../src/keyspace/pages/prefixed.ts";
import { RowTree, type Row } from "../../src/keyspace/pages/row-tree.ts";
import { checkMetadata } from "../../src/keyspace/restore-session.ts";
import { checkTree, treeBytes } from "../../src/keyspace/pages/whole-tree.ts";
import { TreeCursor, TreeWalk, type TreeElement } from "../../src/keyspace/pages/tree-walk.ts";
import { TreeRoot, type TreeShape } from "../../src/keyspace/pages/tree-root.ts";
import { range } from "./keyspace-model.ts";

/** The leaves are kept small, so that a few elements are enough to build a tall tree. */
const LEAF_BYTES_MAX = 40;

class Pair {
  readonly pages = new Pages({});
  readonly tree: PageTree;
  /** Gives access by position. If the elements are ordered by position instead of by key, this is the same object as `tree`. */
  readonly rows: RowTree;
  readonly root = new TreeRoot();
  readonly shape: TreeShape;
  elements: { key: Buffer; value: Buffer }[] = [];

  constructor(element: TreeShape["element"], leafBytesMax = LEAF_BYTES_MAX) {
    this.shape = { element, leafBytesMax };
    this.rows = new RowTree(this.pages, { element: "value", leafBytesMax });
    this.tree = element === "value" ? this.rows : new PageTree(this.pages, this.shape);
  }

  put(key: Buffer, value: Buffer): void {
    const isPair = this.shape.element === "pair";
    const added = this.tree.put(this.root, range(key), isPair ? range(value) : null);
    const existing = this.elements.find((element) => element.key.equals(key));
    expect(added).toBe(existing === undefined);
    if (existing !== undefined) existing.value = value;
    else {
      const position = this.elements.findIndex((element) => element.key.compare(key) > 0);
      this.elements.splice(position === -1 ? this.elements.length : position, 0, { key, value });
    }
  }

  delete(key: Buffer): void {
    const position = this.elements.findIndex((element) => element.key.equals(key));
    expect(this.tree.delete(this.root, key, 0, key.length)).toBe(position >= 0);
    if (position >= 0) this.elements.splice(position, 1);
  }

  insertAt(rank: number, value: Buffer): void {
    const position = rank % (this.elements.length + 1);
    this.rows.insert(this.root, position, rowOf(value));
    this.elements.splice(position, 0, { key: value, value });
  }

  replaceAt(rank: number, value: Buffer): void {
    if (this.elements.length === 0) return;
    const position = rank % this.elements.length;
    this.rows.replaceAt(this.root, position, rowOf(value));
    this.elements[position] = { key: value, value };
  }

  remove(rank: number, count: number): void {
    const position = rank % (this.elements.length + 1);
    this.tree.remove(this.root, position, count);
    this.elements.splice(position, count);
  }

  /**
   * Checks the last element. It reads through `tree`, which made the changes, so that a stale cached path to the last leaf is
   * detected.
   */
  expectLast(): void {
    const last = this.elements.at(-1);
    if (last === undefined) return;
    const { tree, root } = this;
    tree.seek(root, root.count - 1);
    const { buffer, keyStart, keyEnd, rank } = tree.at;
    expect(rank).toBe(this.elements.length - 1);
    expect(buffer.subarray(keyStart, keyEnd).equals(last.key)).toBe(true);
  }

  expectSame(): void {
    expect(this.root.count).toBe(this.elements.length);
    const isPair = this.shape.element === "pair";
    const expected = this.elements.map(({ key, value }) => (isPair ? [key, value] : [key]));
    expect(this.#read("next", 0)).toEqual(expected);
    expect(this.#read("previous", this.elements.length - 1)).toEqual(expected.toReversed());
    if (this.shape.element !== "value") {
      expect(this.#walk()).toEqual(expected);
      this.#expectBehindEach();
    }
    const pages = checkTree(this.pages, this.shape, this.root);
    expect(this.pages.count).toBe(pages + checkMetadata(this.pages));
    this.pages.live.store.checkInvariants((ref) => this.pages.live.hashOf(ref));
  }

  /**
   * For each element, checks that seeking a slightly greater key finds the following element, also across leaves, and that `next`
   * then finds the one after that.
   */
  #expectBehindEach(): void {
    const { tree, root, elements } = this;
    const isAt = (isThere: boolean, rank: number): boolean =>
      isThere
        ? rank < elements.length && this.#copied(tree.at)[0].equals(elements[rank].key)
        : rank >= elements.length;
    const wrong = elements.filter(({ key }, rank) => {
      const isThere = tree.seekKey(root, range(Buffer.concat([key, Buffer.of(0)])));
      return !isAt(isThere, rank + 1) || !isAt(isThere && tree.next(root), rank + 2);
    });
    expect(wrong).toEqual([]);
  }

  #walk(): Buffer[][] {
    const walk = new TreeWalk(this.pages, this.shape, this.root);
    const walked: Buffer[][] = [];
    for (walk.begin(); walk.next();) walked.push(this.#copied(walk));
    return walked;
  }

  #copied({ buffer, keyStart, keyEnd, valueStart, valueEnd }: TreeElement): Buffer[] {
    const key = Buffer.from(buffer.subarray(keyStart, keyEnd));
    const value = Buffer.from(buffer.subarray(valueStart, valueEnd));
    return this.shape.element === "pair" ? [key, value] : [key];
  }

  #read(direction: "next" | "previous", from: number): Buffer[][] {
    const cursor = new TreeCursor(this.pages, this.shape, this.root);
    const read: Buffer[][] = [];
    const step = (): void =>
      direction === "next" ? cursor.next() : cursor.toRank(cursor.at.rank - 1);
    for (cursor.toRank(from); cursor.isAtElement; step()) {
      read.push(this.#copied(cursor.at));
    }
    return read;
  }
}

/** Encodes an element as it is stored in a leaf. */
function rowOf(value: Buffer): Row {
  const buffer = Buffer.alloc(prefixBytes(value.length) + value.length);
  value.copy(buffer, writePrefix(buffer, 0, value.length));
  return { buffer, start: 0, end: buffer.length, count: 1 };
}

/** Most elements are short. Some do not fit into a leaf, and some do not even fit into a block of the arena. */
const bytes = fc.oneof(
  { weight: 30, arbitrary: fc.integer({ min: 0, max: 300 }).map((n) => Buffer.from(`${n}`)) },
  { weight: 5, arbitrary: fc.uint8Array({ maxLength: 60 }).map((b) => Buffer.from(b)) },
  { weight: 1, arbitrary: fc.integer({ min: 240, max: 700 }).map((n) => Buffer.alloc(n, n)) },
  { weight: 1, arbitrary: fc.integer({ min: 16_000, max: 70_000 }).map((n) => Buffer.alloc(n, n)) },
);
const position = fc.nat({ max: 1000 });

type Step = (pair: Pair) => void;
const remove = fc.tuple(position, fc.oneof(fc.nat({ max: 3 }), position));
const anywhere: readonly fc.WeightedArbitrary<Step>[] = [
  {
    weight: 2,
    arbitrary: remove.map(
      ([rank, count]) =>
        (pair: Pair) =>
          pair.remove(rank, count),
    ),
  },
  { weight: 3, arbitrary: fc.nat({ max: 5 }).map((n) => (pair: Pair) => pair.pages.digest(n)) },
];
const keyed = fc.oneof(
  {
    weight: 40,
    arbitrary: fc.tuple(bytes, bytes).map(
      ([key, value]) =>
        (pair: Pair) =>
          pair.put(key, value),
    ),
  },
  { weight: 15, arbitrary: bytes.map((key) => (pair: Pair) => pair.delete(key)) },
  ...anywhere,
);
const listed = fc.oneof(
  {
    weight: 30,
    arbitrary: fc.tuple(fc.oneof(position, fc.constant(0)), bytes).map(
      ([rank, value]) =>
        (pair: Pair) =>
          pair.insertAt(rank, value),
    ),
  },
  {
    weight: 20,
    arbitrary: bytes.map((value) => (pair: Pair) => pair.insertAt(pair.elements.length, value)),
  },
  {
    weight: 8,
    arbitrary: fc.tuple(position, bytes).map(
      ([rank, value]) =>
        (pair: Pair) =>
          pair.replaceAt(rank, value),
    ),
  },
  ...anywhere,
);

async function run(element: TreeShape["element"], steps: fc.Arbitrary<Step>): Promise<void> {
  await fc.assert(
    fc.property(fc.array(steps, { maxLength: 250, size: "max" }), (chosen) => {
      const pair = new Pair(element);
      chosen.forEach((step, number) => {
        step(pair);
        pair.expectLast();
        if (number % 40 === 0) pair.expectSame();
      });
      pair.expectSame();
      pair.tree.free(pair.root);
      pair.pages.digest(Infinity);
      expect(pair.pages.count).toBeLessThanOrEqual(1);
    }),
    { numRuns: scaled(15) },
  );
}

describe("A B+ tree", () => {
  it("keeps key-value pairs sorted by key", async () => await run("pair", keyed));
  it("keeps keys without values sorted", async () => await run("key", keyed));
  it("keeps list elements in order under insertions, replacements and removals by position", async () =>
    await run("value", listed));

  it("keeps its leaves nearly full when it grows at one end", () => {
    for (const atStart of [true, false]) {
      const pair = new Pair("value");
      const value = Buffer.from("123456789");
      for (let n = 0; n < 1000; n += 1) {
        pair.rows.insert(pair.root, atStart ? 0 : n, rowOf(value));
      }
      // A leaf holds four elements of ten bytes, so 1,000 elements need at least 250 leaves.
      const leaves = checkTree(pair.pages, pair.shape, pair.root);
      expect(leaves).toBeLessThan(250 * 1.1);
    }
  });

  it("adds and removes the neighbors of a long element without copying the long element", () => {
    const pair = new Pair("key");
    const long = Buffer.alloc(1_000_000, "m");
    pair.put(long, long);
    const writtenBytes = () => pair.pages.madeBytes + pair.pages.live.splicedBytes;
    const before = writtenBytes();
    for (let round = 0; round < 100; round += 1) {
      for (const neighbor of [Buffer.from("a"), Buffer.from("z")]) {
        pair.put(neighbor, neighbor);
        pair.delete(neighbor);
      }
    }
    expect(writtenBytes() - before).toBeLessThan(long.length);
    expect(pair.root.count).toBe(1);
    pair.expectLast();
  });

  it("estimates its memory usage within 10%", () => {
    const pair = new Pair("pair", 1000);
    for (let n = 0; n < 2000; n += 1) pair.put(Buffer.from(`${n}`), Buffer.alloc(n % 30));
    const { entries, index } = pair.pages.live.store;
    const usedBytes = entries.arena.blockBytes + index.usedBytes;
    const estimate = treeBytes(pair.pages, pair.shape, pair.root, heldBytes);
    expect(estimate).toBeGreaterThan(usedBytes * 0.9);
    expect(estimate).toBeLessThan(usedBytes * 1.1);
  });

  it("can be copied, and the copy stays intact when the original is freed", () => {
    const pair = new Pair("pair");
    for (let n = 0; n < 300; n += 1) pair.put(Buffer.from(`${n}`), Buffer.from(`${n * n}`));
    const copy = new TreeRoot();
    Object.assign(copy, pair.root);
    pair.tree.copy(copy);
    pair.tree.free(pair.root);
    pair.pages.digest(Infinity);
    Object.assign(pair.root, copy);
    pair.expectSame();
  });
});
