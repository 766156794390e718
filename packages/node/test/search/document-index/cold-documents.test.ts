/** The limits within which indexes and searches load cold values. `SPILL_ALL=1` runs the search tests on cold documents. */
import { describe, expect, it } from "vitest";
import { findText, setText } from "../../../../storage/test/keyspace/twin.ts";
import { COLD_READ_NS } from "../../../src/engine/commands/costs.ts";
import type { BudgetView } from "../../../src/engine/commands/views/budget-view.ts";
import type { ColdKeys } from "../../../src/engine/commands/views/cold-keys.ts";
import { NeededValues } from "../../../src/engine/state-machine/needed-values.ts";
import {
  ColdDocuments,
  LOADED_BYTES_MAX,
  LOADS_MAX,
} from "../../../src/search/document-index/cold-documents.ts";
import { GROUP_KEYS_MAX, RETRY_MS } from "../../../src/search/follower/cold-backlog.ts";
import { KeyFollower } from "../../../src/search/follower/key-follower.ts";
import { TestTier } from "../../cluster/replica/tiering/test-tier.ts";
import { ColdMachine } from "../../engine/state-machine/cold-machine.ts";
import { SlowLoop } from "../../platform/os/counted-loops.ts";
import { until } from "../../server/redis/support/until.ts";
import { blob, SearchedDocuments } from "./searched-documents.ts";

/** A follower that has begun to walk through cold keys, one in each step. */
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

describe("an index", () => {
  it.each([
    ["GROUP_KEYS_MAX keys", GROUP_KEYS_MAX, 300],
    ["4 MiB", 4, 1024 * 1024],
  ])("loads %s at a time, and unpins them afterwards", async (_name, count, valueBytes) => {
    const { test, follower, keys, read, load } = following(count + 1, valueBytes);
    await load();
    expect(test.store.readCount).toBe(count);
    await load();
    await follower.caughtUp();
    expect(read).toEqual(keys);
    expect(keys.filter((key) => test.tiering.lackingBytes(key) === 0)).toEqual([]);
  });

  it("stays behind while a value is unreadable, and tries again after RETRY_MS", async () => {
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

describe("a search", () => {
  it.each([
    "FT.SEARCH i fox RETURN 1 other SORTBY n LIMIT 2 3",
    "FT.SEARCH i fox WITHSCORES",
    "FT.SEARCH i *=>[KNN~3~@v~$q] DIALECT 2",
    "FT.AGGREGATE i * LOAD 1 @other FILTER @other>3 APPLY @other*2 AS twice SORTBY 2 @twice ASC",
    "FT.AGGREGATE i * LOAD * SORTBY 2 @n DESC MAX 2",
    "FT.AGGREGATE i * SORTBY 2 @n DESC MAX 4 LOAD 1 @other APPLY @other+1 AS next",
    "FT.HYBRID i SEARCH fox VSIM @v $q LOAD 1 @other APPLY @other+1 AS next",
    "FT.HYBRID i SEARCH fox VSIM @v $q LOAD 1 @other GROUPBY 0 REDUCE SUM 1 @other AS sum",
  ])("loads the documents of %s first, and replies as if they were in memory", async (line) => {
    const node = new SearchedDocuments();
    const { keyspace, segments, table } = node.evaluator;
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
    segments.needed = new NeededValues({ keyspace, timeMs: 0 }, table, () => false);
    expect(await node.awaited(...words)).toEqual(expected);
    expect(() => segments.endRequest(Buffer.from(line))).not.toThrow();
  });

  function searching(valueBytes: number) {
    const loads: string[][] = [];
    const charges: number[] = [];
    const cold: ColdKeys = {
      lackingBytes: (key) => (loads.at(-1)?.includes(key) === true ? 0 : valueBytes),
      loadKeys: (keys) => (loads.push([...keys]), null),
    };
    const budget = { require: (workNs: number) => void charges.push(workNs) };
    const documents = new ColdDocuments(cold);
    const skips = (key: string): boolean => documents.lacks(key, budget as unknown as BudgetView);
    return { documents, loads, charges, skips };
  }

  it("loads LOADED_BYTES_MAX, and pays for reading the other documents at once", async () => {
    const { documents, loads, charges, skips } = searching(LOADED_BYTES_MAX / 2);
    expect(["a", "b", "c"].map(skips)).toEqual([true, true, true]);
    await documents.load();
    expect(["a", "b", "c"].map(skips)).toEqual([false, false, false]);
    expect([loads, charges, documents.load()]).toEqual([[["a", "b"]], [COLD_READ_NS], null]);
  });

  it("runs again at most LOADS_MAX times if it keeps finding other documents", async () => {
    const { documents, loads, skips } = searching(300);
    for (let run = 0; run <= LOADS_MAX; run++) {
      expect(skips(`k${run}`)).toBe(run < LOADS_MAX);
      await documents.load();
    }
    expect(loads).toHaveLength(LOADS_MAX);
  });
});
