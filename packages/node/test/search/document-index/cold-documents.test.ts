/**
 * Tests the limits within which indexes and searches load cold values (values moved to disk). `SPILL_ALL=1` runs all search tests
 * on cold documents.
 */
import { describe, expect, it } from "vitest";
import { findText, setText } from "../../../../storage/test/keyspace/keyspace-model.ts";
import { GROUP_KEYS_MAX, RETRY_MS } from "../../../src/search/follower/cold-backlog.ts";
import { KeyFollower } from "../../../src/search/follower/key-follower.ts";
import { TestTier } from "../../cluster/replica/tiering/test-tier.ts";
import { ColdMachine } from "../../engine/state-machine/cold-machine.ts";
import { SlowLoop } from "../../platform/os/counted-loops.ts";
import { until } from "../../server/redis/support/until.ts";
import { blob, SearchedDocuments } from "./searched-documents.ts";

/** Moves `count` values to disk and starts a KeyFollower, which feeds keys to an index. Its scan visits one key per step. */
function following(count: number, valueBytes = 300) {
  const test: TestTier = new TestTier(() => node.machine);
  const node: ColdMachine = new ColdMachine(test.tier);
  const keys = Array.from({ length: count }, (_, at) => `k${at}`);
  for (const key of keys) setText(node.machine.keyspace, key, "v".repeat(valueBytes));
  test.moveToDisk(...keys);
  const loop = new SlowLoop();
  const read: string[] = [];
  const follower = new KeyFollower({
    keyEvents: { listen: () => undefined, leave: () => undefined },
    loop,
    cold: test.tiering,
    sliceMs: 10_000,
    waitingKeysMax: 100,
    nameOf: () => null,
    follows: () => true,
    walk: (cursor, visit) => (visit(keys[Number(cursor)]), (cursor + 1n) % BigInt(count)),
    closedError: () => new Error("closed"),
    look: (key) => read.push(test.tiering.lackingBytes(key) === 0 ? key : "blocking"),
    forget: () => undefined,
    paused: () => undefined,
  });
  follower.begin();
  const load = async (): Promise<void> => {
    await until(() => test.store.pending.length > 0);
    test.store.finish();
  };
  return { test, follower, loop, keys, read, load };
}

describe("an index over documents on disk", () => {
  it.each([
    ["GROUP_KEYS_MAX keys", GROUP_KEYS_MAX, 300],
    ["4 MiB", 4, 1024 * 1024],
  ])("loads %s at a time, and then releases them from memory", async (_name, count, valueBytes) => {
    const { test, follower, keys, read, load } = following(count + 1, valueBytes);
    await load();
    expect(test.store.readCount).toBe(count);
    await load();
    await follower.caughtUp();
    expect(read).toEqual(keys);
    expect(keys.filter((key) => test.tiering.lackingBytes(key) === 0)).toEqual([]);
  });

  it("reports that it is not up to date while a value is unreadable, and retries that value after RETRY_MS", async () => {
    const { test, follower, loop, read, load } = following(2);
    const file = test.store.files.get(1)!;
    test.store.files.delete(1);
    await load();
    await until(() => read.length > 0);
    expect([read, follower.isBehind]).toEqual([["k1"], true]);
    test.store.files.set(1, file);
    loop.pass(RETRY_MS);
    await load();
    await follower.caughtUp();
    expect(read).toEqual(["k1", "k0"]);
  });
});

describe("a search of documents on disk", () => {
  it.each([
    "FT.SEARCH i fox RETURN 1 other SORTBY n LIMIT 2 3",
    "FT.SEARCH i fox WITHSCORES",
    "FT.SEARCH i *=>[KNN~3~@v~$q] DIALECT 2",
    "FT.AGGREGATE i * LOAD 1 @other FILTER @other>3 APPLY @other*2 AS twice SORTBY 2 @twice ASC",
    "FT.AGGREGATE i * LOAD * SORTBY 2 @n DESC MAX 2",
    "FT.AGGREGATE i * SORTBY 2 @n DESC MAX 4 LOAD 1 @other APPLY @other+1 AS next",
    "FT.HYBRID i SEARCH fox VSIM @v $q LOAD 1 @other APPLY @other+1 AS next",
    "FT.HYBRID i SEARCH fox VSIM @v $q LOAD 1 @other GROUPBY 0 REDUCE SUM 1 @other AS sum",
  ])(
    "first loads the documents that %s needs, and replies as if they had been in memory",
    async (line) => {
      const node = new SearchedDocuments();
      const { keyspace, segments } = node.evaluator;
      node.ask(
        "FT.CREATE i SCHEMA t TEXT n NUMERIC v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2",
      );
      const keys = Array.from({ length: 8 }, (_, at) => `d${at}`);
      keys.forEach((key, at) =>
        node.send(["HSET", key, "t", "fox", "n", `${at}`, "other", `${at}`, "v", blob([at])]),
      );
      const given = line.split(" ").map((word) => word.replaceAll("~", " "));
      const words = [...given, "PARAMS", "2", "q", blob([2])];
      const expected = await node.awaited(...words);
      expect(expected).toBeInstanceOf(Array);
      for (const key of keys) keyspace.cold.spill(findText(keyspace, key, 0), 1);
      expect(await node.awaited(...words)).toEqual(expected);
      expect(segments.blockingReads).toBe(0);
    },
  );

  /** Creates 100 documents of 2 KB. After `moveToDisk()`, a search may keep only about 10 of them in memory at a time. */
  async function withLargeDocuments() {
    const node = new SearchedDocuments();
    const { keyspace, segments } = node.evaluator;
    node.ask("FT.CREATE i ON JSON SCHEMA $.n AS n NUMERIC");
    const keys = Array.from({ length: 100 }, (_, at) => `d${at}`);
    for (const [n, key] of keys.entries())
      node.send(["JSON.SET", key, "$", JSON.stringify({ n, kind: n % 3, text: "t".repeat(2000) })]);
    const moveToDisk = (): void => {
      for (const key of keys) keyspace.cold.spill(findText(keyspace, key, 0), 1);
      segments.pinnedBytesMax = 25_000;
    };
    await node.keys("*");
    return { node, segments, moveToDisk };
  }

  it("needs no blocking reads to aggregate more documents than it may keep in memory, and costs the same work as an in-memory search", async () => {
    const { node, segments, moveToDisk } = await withLargeDocuments();
    const words =
      "FT.AGGREGATE i * LOAD 3 $.kind AS k GROUPBY 1 @k REDUCE SUM 1 @n AS sum SORTBY 1 @k";
    const expected = await node.awaited(...words.split(" "));
    const { workNs } = node.evaluator.budget;
    moveToDisk();
    expect(await node.awaited(...words.split(" "))).toEqual(expected);
    expect(JSON.stringify(expected)).toContain("1683");
    expect(segments.blockingReads).toBe(0);
    expect(segments.loadedBytesMax).toBeLessThanOrEqual(25_000);
    // The aggregation pipeline charges the work budget in steps of 0.1 ms, so the totals may differ by less than one step.
    expect(Math.abs(node.evaluator.budget.workNs - workNs)).toBeLessThan(100_000);
  });

  it("falls back to blocking reads if its reply needs more documents than it may keep in memory", async () => {
    const { node, segments, moveToDisk } = await withLargeDocuments();
    const words = "i * SORTBY n LIMIT 0 30".split(" ");
    const expected = await node.search(...words);
    moveToDisk();
    expect(await node.search(...words)).toEqual(expected);
    expect(segments.blockingReads).toBeGreaterThan(0);
    expect(segments.loadedBytesMax).toBeLessThanOrEqual(25_000);
  });
});
