import { setImmediate as nextTurn } from "node:timers/promises";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { SlowLoop } from "../../platform/os/counted-loops.ts";
import { blob, SearchedDocuments } from "./searched-documents.ts";

function indexed(schema: string, ...given: ConstructorParameters<typeof SearchedDocuments>) {
  const node = new SearchedDocuments(...given);
  onTestFinished(() => node.indexes.close());
  expect(node.ask(`FT.CREATE i ${schema}`)).toBe("OK");
  return node;
}

function fill(node: SearchedDocuments, count: number): void {
  for (let n = 0; n < count; n++) node.ask(`HSET d:${n} n ${n} t tag${n}`);
}

const factsOf = (node: SearchedDocuments) =>
  node.indexes.facts(node.evaluator.context(), node.evaluator.searchIndexes.get("i")!);

describe("An index that is being built", () => {
  it("makes a search wait until all documents are indexed", async () => {
    const node = indexed("SCHEMA n NUMERIC");
    fill(node, 2000);
    expect(await node.keys("*", "LIMIT", "0", "0")).toEqual([2000]);
    expect(factsOf(node)).toMatchObject({ builtShare: 1, documentCount: 2000 });
  });

  it("gives an error to a search that has waited too long", async () => {
    const loop = new SlowLoop();
    const node = indexed("SCHEMA n NUMERIC", {}, loop);
    fill(node, 11_000);
    const search = node.keys("*");
    loop.pass(10_000);
    expect(await search).toMatch(/^-TRYAGAIN this node is still building the index \(\d+% done\)/);
  });

  it("returns TRYAGAIN to a search that cannot wait, unless few enough keys are left to index them immediately", () => {
    const node = indexed("SCHEMA n NUMERIC", { inlineBuildKeysMax: 500 });
    fill(node, 501);
    expect(node.ask("FT.SEARCH i * LIMIT 0 0")).toMatch(/^-TRYAGAIN/);
    node.ask("DEL d:0");
    node.ask("DEL d:1");
    node.ask("DEL d:2");
    node.ask("DEL d:3");
    node.ask("FT.DROPINDEX i");
    node.ask("FT.CREATE i SCHEMA n NUMERIC");
    expect(node.ask("FT.SEARCH i * LIMIT 0 0")).toEqual([497]);
    fill(node, 501);
    expect(node.ask("FT.SEARCH i * LIMIT 0 0")).toMatch(/^-TRYAGAIN.*501 changed keys left/);
  });

  it("returns an error to a waiting search if the index is dropped", async () => {
    const node = indexed("SCHEMA n NUMERIC");
    fill(node, 2000);
    const search = node.keys("*");
    node.ask("FT.DROPINDEX i");
    node.indexes.refresh();
    expect(await search).toMatch(/Unknown index name/);
    expect(node.indexes.usedBytes).toBe(0);
  });

  it("is rebuilt if more than waitingKeysMax keys have changed", async () => {
    const node = indexed("SCHEMA n NUMERIC", { waitingKeysMax: 10 });
    await node.keys("*");
    fill(node, 300);
    expect(await node.keys("*", "LIMIT", "0", "0")).toEqual([300]);
  });
});

describe("FT.INFO", () => {
  async function infoOf(node: SearchedDocuments, name: string): Promise<number> {
    const reply = (await node.awaited("FT.INFO", "i")) as unknown[];
    return Number(reply[reply.indexOf(name) + 1]);
  }

  it("counts every earlier write, because LangChain.js numbers its keys from that count", async () => {
    const node = indexed("SCHEMA n NUMERIC");
    fill(node, 1000);
    expect(await infoOf(node, "num_docs")).toBe(1000);
    fill(node, 3000);
    expect(await infoOf(node, "num_docs")).toBe(3000);
  });

  it("reports a new index as still indexing when its wait times out, but returns TRYAGAIN during a rebuild after FT.ALTER", async () => {
    const loop = new SlowLoop();
    const node = new SearchedDocuments({ inlineBuildKeysMax: 500 }, loop);
    onTestFinished(() => node.indexes.close());
    node.indexes.refresh();
    fill(node, 2000);
    node.ask("FT.CREATE i SCHEMA n NUMERIC");
    const indexing = infoOf(node, "indexing");
    loop.pass(10_000);
    expect(await indexing).toBe(1);
    expect(await infoOf(node, "num_docs")).toBe(2000);
    node.ask("FT.ALTER i SCHEMA ADD t TAG");
    const late = node.awaited("FT.INFO", "i");
    loop.pass(10_000);
    expect(await late).toMatch(/^-TRYAGAIN/);
  });

  it("returns TRYAGAIN instead of too low a document count while an index that existed at startup is being rebuilt", async () => {
    const loop = new SlowLoop();
    const node = indexed("SCHEMA n NUMERIC", {}, loop);
    fill(node, 11_000);
    const late = node.awaited("FT.INFO", "i");
    loop.pass(10_000);
    expect(await late).toMatch(/^-TRYAGAIN this node is still building the index/);
    expect(await infoOf(node, "num_docs")).toBe(11_000);
  });
});

describe("A document is not indexed, and the failure is reported,", () => {
  const vector = "VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2";
  it.each([
    ["SCHEMA f NUMERIC", "HSET d f seven", /field f is not a number: 'seven'$/],
    ["SCHEMA f GEO", "HSET d f 1,89", /is not a position .*: '1,89'$/],
    [`SCHEMA f ${vector}`, "HSET d f short", /field f is not a vector .*: 5 bytes$/],
    [`ON JSON SCHEMA $.f AS f ${vector}`, 'JSON.SET d $ {"f":[1,1e300]}', /not a vector/],
    ["ON JSON SCHEMA $.f AS f TAG", 'JSON.SET d $ {"f":{}}', /field f is not a string.*: '\{\}'$/],
    ["SCHEMA f TEXT", `HSET d f ${"x".repeat(101)}`, /larger than 100 bytes/],
    ["ON JSON SCHEMA $..f AS f TAG", `JSON.SET d $ [${"[],".repeat(99)}[]]`, /more than 50 steps/],
  ])("with the schema %s after the write %s", async (schema, write, reason) => {
    const node = indexed(schema, { documentBytesMax: 100, pathStepsMax: 50 });
    node.ask(write);
    expect(await node.keys("*")).toEqual([0]);
    const lastFailure = { key: "d", reason: expect.stringMatching(reason) };
    expect(factsOf(node)).toMatchObject({ failureCount: 1, lastFailure });
    node.evaluator.reader = { searchableKeys: () => () => false };
    expect(factsOf(node)).toMatchObject({ failureCount: 0, lastFailure: null });
    node.evaluator.reader = { searchableKeys: () => null };
    node.ask("DEL d");
    expect(factsOf(node)).toMatchObject({ failureCount: 0 });
  });
});

describe("A search", () => {
  it("finds nothing for a client whose permissions are unknown", async () => {
    const node = indexed("SCHEMA n NUMERIC");
    fill(node, 3);
    node.evaluator.reader = {};
    expect(await node.keys("*")).toEqual([0]);
  });

  it("counts word positions across fields, and leaves a gap only between the values of one field", async () => {
    const node = indexed("ON JSON SCHEMA $.t AS t TEXT $.u[*] AS u TEXT");
    node.ask('JSON.SET d $ {"t":"red","u":["ripe","apple"]}');
    expect(await node.keys('"red ripe"')).toEqual([1, "d"]);
    expect(await node.keys('@t:"red ripe"')).toEqual([0]);
    expect(await node.keys("ripe apple", "SLOP", "98")).toEqual([0]);
    expect(await node.keys("ripe apple", "SLOP", "99")).toEqual([1, "d"]);
  });

  it("distinguishes binary tags", async () => {
    const node = indexed("SCHEMA t TAG");
    const tags = ["x", "x\0", "x\0y", "x\u0001", "x\u0001\u0001", "x\u00fe", "x\u00ff"];
    const bytes = tags.map((tag) => Buffer.from(tag, "latin1"));
    for (const [n, tag] of bytes.entries()) node.send(["HSET", `d:${n}`, "t", tag]);
    for (const [n, tag] of bytes.entries()) {
      expect(await node.keys("@t:{$t}", "PARAMS", "2", "t", tag)).toEqual([1, `d:${n}`]);
    }
  });

  it("finds tags by their suffix in an index of 300 documents with three distinct tags", async () => {
    const node = indexed("SCHEMA t TAG");
    for (let n = 0; n < 300; n++) node.ask(`HSET d:${n} t ${["ant", "bee", "cat"][n % 3]}`);
    expect(await node.keys("@t:{*ee}", "LIMIT", "0", "0")).toEqual([100]);
    expect(await node.keys("@t:{*at}", "LIMIT", "0", "0")).toEqual([100]);
  });

  it("stays within a small work limit if it matches few documents of a large index, and exceeds that limit if it matches most of them", async () => {
    const node = indexed("SCHEMA n NUMERIC t TAG");
    fill(node, 5000);
    node.evaluator.settings.current = { ...node.evaluator.settings.current, workMsMax: 1 };
    expect(await node.keys("@n:[10 19] -@t:{tag12}", "LIMIT", "0", "1")).toEqual([9, "d:10"]);
    expect(await node.keys("-@t:{tag12}")).toMatch(/^-ERR the request exceeds the work limit/);
  });

  it("finds the documents of the swapped-in database after SWAPDB", async () => {
    const node = indexed("SCHEMA n NUMERIC");
    fill(node, 3);
    node.ask("MOVE d:1 1");
    expect(await node.keys("*")).toEqual([2, "d:0", "d:2"]);
    node.ask("SWAPDB 0 1");
    expect(await node.keys("*")).toEqual([1, "d:1"]);
  });
});

it("A write updates exactly the indexes that have a prefix matching its key", async () => {
  const texts = ["", "a", "ab", "abb", "abd", "ac", "b", "ba"];
  const node = indexed("PREFIX 2 a ab SCHEMA n NUMERIC");
  for (const prefix of texts) {
    node.send(["FT.CREATE", `i-${prefix}`, "PREFIX", "1", prefix, "SCHEMA", "n", "NUMERIC"]);
    await node.search(`i-${prefix}`, "*");
  }
  await node.keys("*");
  const keys = [...texts, "aa", "abc", "abe", "bb", "c"].toSorted();
  for (const key of keys) node.send(["HSET", key, "n", "1"]);
  for (const prefix of texts) {
    const covered = keys.filter((key) => key.startsWith(prefix));
    expect(await node.search(`i-${prefix}`, "*", "NOCONTENT", "LIMIT", "0", "99")).toEqual([
      covered.length,
      ...covered,
    ]);
  }
  expect(await node.keys("*", "LIMIT", "0", "0")).toEqual([8]);
});

describe("The memory of an index", () => {
  it("falls when documents are deleted", async () => {
    const node = indexed("SCHEMA n NUMERIC t TAG");
    fill(node, 5000);
    await node.keys("*");
    const fullBytes = node.indexes.usedBytes;
    for (let n = 0; n < 5000; n++) node.ask(`DEL d:${n}`);
    await node.keys("*");
    expect(node.indexes.usedBytes).toBeLessThan(fullBytes / 5);
  });

  it("is released at the node's memory limit, and the index is rebuilt later", async () => {
    const loop = new SlowLoop();
    const node = indexed("SCHEMA n NUMERIC", { guaranteedBytes: 10_000, sliceMs: 50 }, loop);
    fill(node, 3000);
    node.ceilingBytes = node.evaluator.keyspace.dataBytes;
    expect(await node.keys("*")).toMatch(/^-OOM the index does not fit/);
    expect(await node.awaited("FT.INFO", "i")).toMatch(/^-OOM the index does not fit/);
    expect(node.indexes.usedBytes).toBe(0);
    node.ceilingBytes = Infinity;
    expect(await node.keys("*")).toMatch(/^-OOM/);
    loop.pass(60_000);
    expect(await node.keys("*", "LIMIT", "0", "0")).toEqual([3000]);
  });
});

describe("A large vector field", () => {
  const DIMENSIONS = 24;
  const COUNT = 1500;
  let seed = 1;
  const random = (): number => (seed = (seed * 48_271) % 2_147_483_647) / 2 ** 30 - 1;
  const randomVector = (): Buffer => {
    const scale = 2 + random();
    return blob(Array.from({ length: DIMENSIONS }, () => scale * random()));
  };

  async function filled(algorithm: string, metric: string, sentBytesMax = 2 ** 20) {
    const options = `${algorithm} 6 TYPE FLOAT32 DIM ${DIMENSIONS} DISTANCE_METRIC ${metric}`;
    const limits = { scannedNumbersMax: 50 * DIMENSIONS, sentBytesMax, restartDelayMs: 1 };
    const node = indexed(`SCHEMA n NUMERIC v VECTOR ${options}`, limits);
    for (let n = 0; n < COUNT; n++) node.send(["HSET", `d:${n}`, "n", `${n}`, "v", randomVector()]);
    await node.keys("*");
    return node;
  }

  /**
   * Checks that a normal search returns the exact nearest neighbours. The reference is a search that cannot wait for the worker
   * thread, and therefore compares every vector.
   */
  async function expectExact(node: SearchedDocuments, filter: string): Promise<void> {
    const words = [
      "i",
      `${filter}=>[KNN 5 @v $v AS d]`,
      "RETURN",
      "1",
      "d",
      "PARAMS",
      "2",
      "v",
      randomVector(),
    ];
    const exact = node.send(["FT.SEARCH", ...words]);
    expect(exact).toHaveLength(11);
    expect(await node.search(...words)).toEqual(exact);
  }

  it.each([
    ["HNSW", "COSINE"],
    ["HNSW", "IP"],
    ["FLAT", "L2"],
  ])(
    "with the algorithm %s and the metric %s is searched in the worker thread",
    async (algorithm, metric) => {
      const node = await filled(algorithm, metric);
      for (let round = 0; round < 5; round++) {
        await expectExact(node, "*");
        await expectExact(node, "@n:[0 300]");
        await expectExact(node, "(-@n:[20 +inf])");
      }
      expect(node.vectors.searches).toBeGreaterThanOrEqual(15);
    },
  );

  it("finds documents that have several vectors, although the worker thread does not hold those documents", async () => {
    const options = "HNSW 6 TYPE FLOAT64 DIM 2 DISTANCE_METRIC COSINE";
    const node = indexed(`ON JSON SCHEMA $.v AS v VECTOR ${options}`, { scannedNumbersMax: 20 });
    for (let n = 0; n < 500; n++) node.ask(`JSON.SET d:${n} $ {"v":[1,${n + 1}]}`);
    node.ask('JSON.SET several $ {"v":[[-1,0],[1,0]]}');
    const query = Buffer.from(Float64Array.of(1, 0).buffer);
    expect(await node.keys("*=>[KNN 2 @v $v]", "PARAMS", "2", "v", query)).toEqual([
      2,
      "several",
      "d:0",
    ]);
    expect(node.vectors.searches).toBeGreaterThan(0);
  });

  it("returns exact results while the worker thread has not received all vectors yet", async () => {
    const node = await filled("HNSW", "COSINE", 1000);
    await expectExact(node, "*");
    expect(node.vectors.spaces.sizeOf(1)).toBeLessThan(COUNT);
  });

  it("returns exact results after the worker thread has exited, and its vectors are sent to the new thread", async () => {
    const node = await filled("HNSW", "COSINE");
    const lost = node.vectors;
    lost.isHeld = true;
    const search = expectExact(node, "*");
    lost.emit("error", new Error("out of memory"));
    await search;
    await vi.waitFor(() =>
      expect([node.vectors === lost, node.vectors.spaces.sizeOf(1)]).toEqual([false, COUNT]),
    );
    await expectExact(node, "*");
  });

  it("omits a document that was deleted while the worker thread was searching", async () => {
    const node = await filled("HNSW", "COSINE");
    const vector = randomVector();
    node.send(["HSET", "nearest", "v", vector]);
    const search = () => node.keys("*=>[KNN 1 @v $v]", "PARAMS", "2", "v", vector);
    expect(await search()).toEqual([1, "nearest"]);
    node.vectors.isHeld = true;
    const waiting = search();
    await nextTurn();
    node.ask("DEL nearest");
    node.vectors.isHeld = false;
    node.vectors.answer();
    expect(await waiting).toEqual([1, expect.stringMatching(/^d:/)]);
  });
});
