import { Registry } from "prom-client";
import { afterEach, describe, expect, it } from "vitest";
import type { CacheNamespace } from "../../../src/search/semantic-cache/cache-namespace.ts";
import type { LoopTimer } from "../../../src/platform/os/event-loop.ts";
import { answersMetrics } from "../../../src/diagnostics/metrics/search-metrics.ts";
import { registerMetrics } from "../../../src/diagnostics/metrics/metric.ts";
import { RESTARTS } from "../../../src/search/worker/limits.ts";
import { countedLoop, SlowLoop } from "../../platform/os/counted-loops.ts";
import { until } from "../../server/redis/support/until.ts";
import { replyBytes, IndexedCache, type CacheOptions } from "./indexed-cache.ts";
import { LocalVectors } from "../worker/local-vectors.ts";

const SHOP: CacheNamespace = { model: "gpt-4", scope: "shop", conversation: "" };
const RIGHT = Float32Array.of(1, 0);

const caches: IndexedCache[] = [];
afterEach(async () => {
  for (const cache of caches.splice(0)) await cache.index.close();
});

function makeCache(options: CacheOptions = {}): IndexedCache {
  const cache = new IndexedCache(options);
  caches.push(cache);
  return cache;
}

/** Creates a cache whose vector worker is a fake that runs in this thread. `threads` collects the fake workers that were started. */
function makeLocal(options: CacheOptions = {}): { cache: IndexedCache; threads: LocalVectors[] } {
  const threads: LocalVectors[] = [];
  const startWorker = (): LocalVectors["worker"] => {
    threads.push(new LocalVectors());
    return threads.at(-1)!.worker;
  };
  return { cache: makeCache({ startWorker, ...options }), threads };
}

describe("The semantic cache index", () => {
  it("finds entries by similarity, using its worker thread", async () => {
    const cache = makeCache();
    const near = cache.write(SHOP, "1", [3, 0.1]);
    cache.write(SHOP, "2", [0, 1]);
    const found = await cache.index.nearest(SHOP, RIGHT, 1);
    expect(found).toEqual([{ key: near, id: "1", similarity: expect.closeTo(0.9994, 4) }]);
    expect(await cache.index.within(SHOP, RIGHT, -1)).toHaveLength(2);
    await until(() => cache.index.vectorBytes > 0);
    const registry = new Registry();
    registerMetrics(registry, answersMetrics(cache.index));
    const metrics = await registry.metrics();
    expect(metrics).toContain("\nferrite_answers_indexed 2\n");
    expect(metrics).toContain("\nferrite_answers_places 1\n");
    expect(metrics).toContain("\nferrite_answers_search_duration_seconds_count 2\n");
    expect(metrics).toMatch(/\nferrite_answers_vector_bytes [1-9]/);
  });

  it("reports the memory of its entry table as a metric: 64 bytes per entry, for 2,000 entries rounded up to 2,048", async () => {
    const { cache } = makeLocal();
    for (let id = 0; id < 2000; id++) cache.write(SHOP, `${id}`, [1, 0], `${id}?`);
    await cache.index.ready();
    const registry = new Registry();
    registerMetrics(registry, answersMetrics(cache.index));
    expect(await registry.metrics()).toContain(`\nferrite_answers_table_bytes ${2048 * 64}\n`);
  });

  it("does no work before the first query", async () => {
    const { cache, threads } = makeLocal();
    cache.write(SHOP, "1", [1, 0]);
    expect(cache.index.knownCacheEntries).toBe(0);
    expect(cache.keyEvents.listens).toBe(false);
    await cache.index.ready();
    expect(cache.keyEvents.listens).toBe(true);
    expect(cache.index.knownCacheEntries).toBe(1);
    expect(threads).toHaveLength(1);
  });

  it("searches small namespaces in the main thread, and moves them to the worker when they grow", async () => {
    const { cache, threads } = makeLocal({ limits: { nearNumbersMax: 20 } });
    const keys = Array.from({ length: 10 }, (_, id) => cache.write(SHOP, `${id}`, [id, 1]));
    const nearest = async (): Promise<readonly string[]> =>
      (await cache.index.nearest(SHOP, RIGHT, 3)).map(({ key }) => key);
    expect(await nearest()).toEqual([keys[9], keys[8], keys[7]]);
    expect(threads).toHaveLength(0);
    expect(cache.index.vectorBytes).toBeGreaterThan(0);
    const more = cache.write(SHOP, "more", [100, 1]);
    cache.write(SHOP, "other", [0, 1]);
    cache.run("DEL", keys[8]);
    expect(await nearest()).toEqual([more, keys[9], keys[7]]);
    expect(threads).toHaveLength(1);
    expect(threads[0].spaces.sizeOf(1)).toBe(11);
    cache.run("FLUSHALL");
    cache.write(SHOP, "1", [1, 0]);
    const before = threads[0].requests;
    expect(await nearest()).toEqual([keys[1]]);
    expect(threads[0].requests - before).toBeLessThan(2);
  });

  it("starts indexing before the first query if a large share of the keys are cache entries", async () => {
    const { cache } = makeLocal();
    cache.run("SET", "other", "value");
    cache.index.beginIfMany(Math.random);
    expect(cache.keyEvents.listens).toBe(false);
    cache.write(SHOP, "1", [1, 0]);
    cache.index.beginIfMany(Math.random);
    await until(() => cache.index.knownCacheEntries === 1);
  });

  it("finds a live entry although many expired entries are nearer to the query", async () => {
    const { cache } = makeLocal();
    for (let id = 100; id < 200; id++) {
      const key = cache.write(SHOP, `${id}`, [1, 0]);
      cache.run("PEXPIRE", key, "10");
    }
    const living = cache.write(SHOP, "1", [0, 1]);
    await cache.index.ready();
    cache.nowMs += 11;
    expect((await cache.index.nearest(SHOP, RIGHT, 1)).map(({ key }) => key)).toEqual([living]);
  });

  it("looks beyond expired entries for a live one, but stops at the similarity threshold", async () => {
    const { cache, threads } = makeLocal();
    for (let id = 0; id < 2000; id++) {
      cache.run("PEXPIRE", cache.write(SHOP, `${id}`, [1, id / 200]), "10");
    }
    // This entry has a similarity of 0.707 to the query, so 200 expired entries rank before it.
    const key = cache.write(SHOP, "living", [1, 1]);
    await cache.index.nearest(SHOP, RIGHT, 1);
    cache.nowMs += 11;
    expect(await cache.index.nearest(SHOP, RIGHT, 1, 0.706)).toMatchObject([{ key }]);
    const before = threads[0].requests;
    expect(await cache.index.nearest(SHOP, Float32Array.of(-1, 1), 1, 0.9)).toEqual([]);
    expect(threads[0].requests - before).toBe(2);
  });

  it("shares one time slice per event loop tick among all long searches", async () => {
    let turns = 0;
    const { cache } = makeLocal({ loop: countedLoop(1 / 10) });
    for (let id = 0; id < 200; id++) cache.write(SHOP, `${id}`, [1, id]);
    await cache.index.within(SHOP, RIGHT, -1);
    const count = (): void => {
      turns++;
      counting = setImmediate(count);
    };
    let counting = setImmediate(count);
    const searches = Array.from({ length: 30 }, () => cache.index.within(SHOP, RIGHT, -1));
    const found = await Promise.all(searches).finally(() => clearImmediate(counting));
    expect(found.flat()).toHaveLength(30 * 200);
    // One time slice is enough to check ten or eleven entries, so each of the 30 searches of 200 entries needs more than 16 event
    // loop ticks.
    expect(turns).toBeGreaterThan(30 * 16);
  });

  it("checks at most sameQuestionsMax entries when it looks for an exact match of a question", async () => {
    const { cache } = makeLocal({ limits: { sameQuestionsMax: 3 } });
    const keys = ["4", "3", "2", "1"].map((id) => cache.write(SHOP, id, [1, 0]));
    await cache.index.ready();
    const found = keys.slice(0, 3).map((key) => {
      cache.run("PEXPIRE", key, "10");
      cache.nowMs += 11;
      return cache.index.toQuestion(SHOP, "?");
    });
    expect(found).toEqual([keys[1], keys[2], null]);
    expect(await cache.index.nearest(SHOP, RIGHT, 1)).toMatchObject([{ key: keys[3] }]);
    cache.removeExpired();
    expect(cache.index.toQuestion(SHOP, "?")).toBe(keys[3]);
  });

  it("finds the second-nearest entry if the nearest has expired and was far nearer than all others", async () => {
    const { cache } = makeLocal();
    cache.run("PEXPIRE", cache.write(SHOP, "1", [1, 0]), "10");
    const next = cache.write(SHOP, "2", [1, 1]);
    cache.write(SHOP, "3", [0, 1]);
    await cache.index.ready();
    cache.nowMs += 11;
    expect((await cache.index.nearest(SHOP, RIGHT, 1)).map(({ key }) => key)).toEqual([next]);
  });

  it("finds the true nearest entry among 16 entries whose quantized vectors are indistinguishable", async () => {
    const { cache } = makeLocal();
    const keys = Array.from({ length: 16 }, (_, id) =>
      cache.write(SHOP, `${id}`, [1, id / 10_000]),
    );
    for (const [id, key] of keys.entries()) {
      const [found] = await cache.index.nearest(SHOP, Float32Array.of(1, id / 10_000), 1);
      expect(found.key).toBe(key);
    }
  });

  it("does not reindex an entry if only its expiry time has changed", async () => {
    const { cache, threads } = makeLocal();
    const key = cache.write(SHOP, "1", [1, 0]);
    await cache.index.ready();
    const [thread] = threads;
    const sent = thread.requests;
    cache.run("PEXPIRE", key, "1000");
    cache.run("PERSIST", key);
    await cache.index.ready();
    expect(thread.requests).toBe(sent);
  });

  it("rebuilds after its worker thread exits", async () => {
    const { cache, threads } = makeLocal({ limits: { restartDelayMs: 1 } });
    const key = cache.write(SHOP, "1", [1, 0]);
    await cache.index.ready();
    threads[0].isHeld = true;
    const search = cache.index.nearest(SHOP, RIGHT, 1);
    await until(() => threads[0].isAsked);
    threads[0].emit("exit", 1);
    expect((await search).map((found) => found.key)).toEqual([key]);
    expect(threads).toHaveLength(2);
    expect(cache.warnings).toEqual(["the vector index thread exited"]);
  });

  it("still matches exact questions while its worker keeps crashing, and reports why similarity search is refused", async () => {
    const planned: (() => void)[] = [];
    const after = (_delayMs: number, run: () => void): LoopTimer => {
      planned.push(run);
      return { refresh: () => undefined, close: () => undefined };
    };
    const { cache, threads } = makeLocal({ loop: { ...countedLoop(), after } });
    const key = cache.write(SHOP, "1", [1, 0], "Where?");
    await cache.index.ready();
    for (let loss = 1; loss <= RESTARTS.waitedForMax + 1; loss++) {
      await until(() => {
        for (const run of planned.splice(0)) run();
        return threads.length === loss;
      });
      threads[loss - 1].emit("error", new Error("Array buffer allocation failed"));
    }
    const refusal =
      /^semantic cache entries now match only by exact text: .* 3 times, .*: Array buffer/;
    const refused = { code: "NO_VECTORS", message: expect.stringMatching(refusal) };
    await expect(cache.index.nearest(SHOP, RIGHT, 1)).rejects.toMatchObject(refused);
    expect(cache.index.toQuestion(SHOP, "where?")).toBe(key);
    const registry = new Registry();
    registerMetrics(registry, answersMetrics(cache.index));
    const metrics = await registry.metrics();
    expect(metrics).toContain("\nferrite_answers_search_refused 1\n");
    expect(metrics).toContain("\nferrite_answers_vector_losses_total 3\n");
    expect(cache.warnings).toHaveLength(RESTARTS.waitedForMax + 1);
    // Runs the pending restart. The new worker does not crash, so similarity search works again.
    for (const run of planned.splice(0)) run();
    expect(await cache.index.nearest(SHOP, RIGHT, 1)).toHaveLength(1);
  });

  it("sends the vectors of a namespace that is being searched to the worker before those of other namespaces", async () => {
    const { cache, threads } = makeLocal({ limits: { sentBytesMax: 1 } });
    cache.write(SHOP, "0", [1, 0]);
    await cache.index.ready();
    const [thread] = threads;
    thread.isHeld = true;
    for (let id = 1; id < 50; id++) cache.write(SHOP, `${id}`, [1, 0]);
    const small = { ...SHOP, scope: "small" };
    const key = cache.write(small, "1", [1, 0]);
    await cache.index.ready();
    expect(cache.index.count).toBe(51);
    const search = cache.index.nearest(small, RIGHT, 1);
    thread.isHeld = false;
    thread.answer();
    const before = thread.requests;
    expect((await search).map((found) => found.key)).toEqual([key]);
    expect(thread.requests - before).toBeLessThan(5);
    expect(await cache.index.nearest(SHOP, RIGHT, 50)).toHaveLength(50);
  });

  it("rejects pending and new requests with CLOSED after close", async () => {
    const { cache, threads } = makeLocal();
    cache.write(SHOP, "1", [1, 0]);
    await cache.index.ready();
    threads[0].isHeld = true;
    const search = cache.index.nearest(SHOP, RIGHT, 1);
    await until(() => threads[0].isAsked);
    await cache.index.close();
    await expect(search).rejects.toMatchObject({ code: "CLOSED" });
    await expect(cache.index.ready()).rejects.toMatchObject({ code: "CLOSED" });
    expect(cache.keyEvents.listens).toBe(false);
  });

  it("does not confuse a deleted entry with a new entry that reuses its row in the entry table", async () => {
    const { cache, threads } = makeLocal();
    const gone = Array.from({ length: 40 }, (_, id) => cache.write(SHOP, `${id}`, [1, 0]));
    const near = cache.write(SHOP, "near", [1, 1]);
    await cache.index.ready();
    const [thread] = threads;
    thread.isHeld = true;
    const search = cache.index.nearest(SHOP, RIGHT, 1);
    await until(() => thread.isAsked);
    cache.run("DEL", ...gone);
    for (const id of gone.keys()) cache.write(SHOP, `new ${id}`, [0, 1]);
    await cache.index.ready();
    expect(cache.index.count).toBe(41);
    thread.isHeld = false;
    thread.answer();
    expect((await search).map(({ key }) => key)).toEqual([near]);
  });
});

describe("The semantic cache index, at its limits,", () => {
  it("indexes at most answersMax entries, and warns once", async () => {
    const { cache } = makeLocal({ limits: { answersMax: 2 } });
    await cache.index.ready();
    for (const id of ["1", "2", "3", "4"]) {
      cache.write(SHOP, id, [1, 0]);
      await cache.index.ready();
    }
    expect(cache.index.count).toBe(2);
    expect(cache.warnings).toEqual([
      "the semantic cache has more entries than this node can index",
    ]);
  });

  it("rescans all keys if too many key changes are queued", async () => {
    const { cache } = makeLocal({ limits: { answersMax: 20 } });
    await cache.index.ready();
    for (let round = 0; round < 3; round++) {
      for (let id = 0; id < 15; id++) cache.write(SHOP, `${round}.${id}`, [1, 0]);
      for (let id = 0; id < 15; id++) cache.run("DEL", `answer:gpt-4:shop::${round}.${id}`);
    }
    cache.write(SHOP, "1", [1, 0]);
    await cache.index.ready();
    expect(cache.index.count).toBe(1);
  });

  it("indexes at most spacesMax namespaces, and keeps the indexed ones up to date", async () => {
    const { cache } = makeLocal({ limits: { spacesMax: 1 } });
    await cache.index.ready();
    for (const id of ["1", "2"]) {
      cache.write(SHOP, id, [1, 0]);
      cache.write({ ...SHOP, scope: "other" }, id, [1, 0]);
      await cache.index.ready();
    }
    expect([...cache.index.places()]).toEqual([{ place: SHOP, count: 2, dimensions: 2 }]);
    expect(cache.warnings).toHaveLength(1);
  });

  it("delays sending vectors while the worker is behind", async () => {
    const { cache, threads } = makeLocal({ limits: { sentBytesMax: 500 } });
    cache.write(SHOP, "0", [1, 0]);
    await cache.index.ready();
    threads[0].isHeld = true;
    const before = threads[0].requests;
    for (let id = 1; id < 100; id++) {
      cache.write(SHOP, `${id}`, [1, 0]);
      await cache.index.ready();
    }
    expect(cache.index.count).toBe(100);
    expect(threads[0].requests - before).toBeLessThan(30);
    threads[0].isHeld = false;
    threads[0].answer();
    expect(await cache.index.nearest(SHOP, RIGHT, 100)).toHaveLength(100);
  });

  it("does not look for exact text matches of overlong questions", async () => {
    const { cache } = makeLocal({ limits: { questionBytesMax: 10 } });
    const key = cache.write(SHOP, "1", [1, 0], "0123456789");
    cache.write(SHOP, "2", [1, 0], "0123456789x");
    await cache.index.ready();
    expect(cache.index.toQuestion(SHOP, "0123456789")).toBe(key);
    expect(cache.index.toQuestion(SHOP, "0123456789x")).toBeNull();
    expect(await cache.index.nearest(SHOP, RIGHT, 2)).toHaveLength(2);
  });

  it("times out slow searches, and refuses more than searchesMax concurrent searches", async () => {
    const loop = new SlowLoop();
    const { cache, threads } = makeLocal({ limits: { searchMsMax: 20, searchesMax: 2 }, loop });
    cache.write(SHOP, "1", [1, 0]);
    await cache.index.ready();
    threads[0].isHeld = true;
    const searches = [1, 2, 3].map(() => cache.index.nearest(SHOP, RIGHT, 1));
    loop.pass(20);
    const codes = (await Promise.allSettled(searches)).map(
      (outcome) => outcome.status === "rejected" && (outcome.reason as { code: string }).code,
    );
    expect(codes).toEqual(["TOO_SLOW", "TOO_SLOW", "BUSY"]);
    threads[0].isHeld = false;
    threads[0].answer();
    // Once the worker replies, the searches that timed out no longer count towards searchesMax, so a new search is accepted.
    const search = (): Promise<unknown> => cache.index.nearest(SHOP, RIGHT, 1).catch(() => []);
    await expect.poll(search).toHaveLength(1);
  });

  it("sends no more worker requests for a search that timed out", async () => {
    const loop = new SlowLoop();
    const { cache, threads } = makeLocal({ limits: { searchesMax: 1 }, loop });
    for (let id = 0; id < 100; id++)
      cache.run("PEXPIRE", cache.write(SHOP, `${id}`, [1, id]), "10");
    await cache.index.nearest(SHOP, RIGHT, 1);
    cache.nowMs += 11;
    const before = threads[0].requests;
    const search = cache.index.nearest(SHOP, RIGHT, 1);
    loop.pass(10_000);
    await expect(search).rejects.toMatchObject({ code: "TOO_SLOW" });
    // searchesMax is 1, so ready() succeeds only after the search that timed out has finished.
    await expect.poll(() => cache.index.ready()).toBeUndefined();
    expect(threads[0].requests - before).toBe(1);
  });

  it("fails a search with STILL_READING if it times out while vectors are still being sent to the worker", async () => {
    const loop = new SlowLoop();
    const { cache, threads } = makeLocal({ limits: { searchMsMax: 20, sentBytesMax: 1 }, loop });
    for (let id = 0; id < 3; id++) cache.run("SET", `answer:gpt-4:shop::${id}`, replyBytes([1, 0]));
    await cache.index.ready();
    threads[0].isHeld = true;
    const search = cache.index.nearest(SHOP, RIGHT, 1);
    loop.pass(20);
    await expect(search).rejects.toMatchObject({ code: "STILL_READING" });
  });

  it("makes progress in every time slice, even if the process stalls for the whole slice", async () => {
    const { cache, threads } = makeLocal({ loop: countedLoop(1000) });
    cache.write(SHOP, "0", [0, 1]);
    await cache.index.ready();
    expect(threads).toHaveLength(1);
    const key = cache.write(SHOP, "1", [1, 0], "Where?");
    expect(cache.index.toQuestion(SHOP, "where?")).toBe(key);
    expect(await cache.index.nearest(SHOP, RIGHT, 1)).toMatchObject([{ key }]);
  });
});
