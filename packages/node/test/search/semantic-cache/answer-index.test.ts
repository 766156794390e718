import { Registry } from "prom-client";
import { afterEach, describe, expect, it } from "vitest";
import type { CacheNamespace } from "../../../src/search/semantic-cache/cache-namespace.ts";
import type { LoopTimer } from "../../../src/platform/os/event-loop.ts";
import { answersMetrics } from "../../../src/diagnostics/metrics/search-metrics.ts";
import { registerMetrics } from "../../../src/diagnostics/metrics/metric.ts";
import { RESTARTS } from "../../../src/search/worker/limits.ts";
import { countedLoop, SlowLoop } from "../../platform/os/counted-loops.ts";
import { until } from "../../server/redis/support/until.ts";
import { replyBytes, IndexedCache, type BookOptions } from "./indexed-cache.ts";
import { LocalVectors } from "../worker/local-vectors.ts";

const SHOP: CacheNamespace = { model: "gpt-4", scope: "shop", conversation: "" };
const RIGHT = Float32Array.of(1, 0);

const books: IndexedCache[] = [];
afterEach(async () => {
  for (const book of books.splice(0)) await book.index.close();
});

function makeBook(options: BookOptions = {}): IndexedCache {
  const book = new IndexedCache(options);
  books.push(book);
  return book;
}

/** Without a thread of its own; `threads` are those that were started. */
function makeLocal(options: BookOptions = {}): { book: IndexedCache; threads: LocalVectors[] } {
  const threads: LocalVectors[] = [];
  const startWorker = (): LocalVectors["worker"] => {
    threads.push(new LocalVectors());
    return threads.at(-1)!.worker;
  };
  return { book: makeBook({ startWorker, ...options }), threads };
}

describe("The index of answers", () => {
  it("finds by meaning, with its thread", async () => {
    const book = makeBook();
    const near = book.write(SHOP, "1", [3, 0.1]);
    book.write(SHOP, "2", [0, 1]);
    const found = await book.index.nearest(SHOP, RIGHT, 1);
    expect(found).toEqual([{ key: near, id: "1", similarity: expect.closeTo(0.9994, 4) }]);
    expect(await book.index.within(SHOP, RIGHT, -1)).toHaveLength(2);
    await until(() => book.index.vectorBytes > 0);
    const registry = new Registry();
    registerMetrics(registry, answersMetrics(book.index));
    const metrics = await registry.metrics();
    expect(metrics).toContain("\nferrite_answers_indexed 2\n");
    expect(metrics).toContain("\nferrite_answers_places 1\n");
    expect(metrics).toContain("\nferrite_answers_search_duration_seconds_count 2\n");
    expect(metrics).toMatch(/\nferrite_answers_vector_bytes [1-9]/);
  });

  it("says what its table takes: 64 bytes an answer, in pieces of 1,024", async () => {
    const { book } = makeLocal();
    for (let id = 0; id < 2000; id++) book.write(SHOP, `${id}`, [1, 0], `${id}?`);
    await book.index.ready();
    const registry = new Registry();
    registerMetrics(registry, answersMetrics(book.index));
    expect(await registry.metrics()).toContain(`\nferrite_answers_table_bytes ${2048 * 64}\n`);
  });

  it("costs nothing while nobody asks", async () => {
    const { book, threads } = makeLocal();
    book.write(SHOP, "1", [1, 0]);
    expect(book.index.knownCacheEntries).toBe(0);
    expect(book.keyEvents.listens).toBe(false);
    await book.index.ready();
    expect(book.keyEvents.listens).toBe(true);
    expect(book.index.knownCacheEntries).toBe(1);
    expect(threads).toHaveLength(1);
  });

  it("searches small places without its thread, which gets them when they grow", async () => {
    const { book, threads } = makeLocal({ limits: { nearNumbersMax: 20 } });
    const keys = Array.from({ length: 10 }, (_, id) => book.write(SHOP, `${id}`, [id, 1]));
    const nearest = async (): Promise<readonly string[]> =>
      (await book.index.nearest(SHOP, RIGHT, 3)).map(({ key }) => key);
    expect(await nearest()).toEqual([keys[9], keys[8], keys[7]]);
    expect(threads).toHaveLength(0);
    expect(book.index.vectorBytes).toBeGreaterThan(0);
    const more = book.write(SHOP, "more", [100, 1]);
    book.write(SHOP, "other", [0, 1]);
    book.run("DEL", keys[8]);
    expect(await nearest()).toEqual([more, keys[9], keys[7]]);
    expect(threads).toHaveLength(1);
    expect(threads[0].spaces.sizeOf(1)).toBe(11);
    book.run("FLUSHALL");
    book.write(SHOP, "1", [1, 0]);
    const before = threads[0].requests;
    expect(await nearest()).toEqual([keys[1]]);
    expect(threads[0].requests - before).toBeLessThan(2);
  });

  it("begins by itself where there are many answers", async () => {
    const { book } = makeLocal();
    book.run("SET", "other", "value");
    book.index.beginIfMany(Math.random);
    expect(book.keyEvents.listens).toBe(false);
    book.write(SHOP, "1", [1, 0]);
    book.index.beginIfMany(Math.random);
    await until(() => book.index.knownCacheEntries === 1);
  });

  it("finds what is there behind many whose time is up", async () => {
    const { book } = makeLocal();
    for (let id = 100; id < 200; id++) {
      const key = book.write(SHOP, `${id}`, [1, 0]);
      book.run("PEXPIRE", key, "10");
    }
    const living = book.write(SHOP, "1", [0, 1]);
    await book.index.ready();
    book.nowMs += 11;
    expect((await book.index.nearest(SHOP, RIGHT, 1)).map(({ key }) => key)).toEqual([living]);
  });

  it("looks behind those whose time is up as far as an answer can be similar enough", async () => {
    const { book, threads } = makeLocal();
    for (let id = 0; id < 2000; id++) {
      book.run("PEXPIRE", book.write(SHOP, `${id}`, [1, id / 200]), "10");
    }
    // Behind 200 of them, with a similarity of 0.707.
    const key = book.write(SHOP, "living", [1, 1]);
    await book.index.nearest(SHOP, RIGHT, 1);
    book.nowMs += 11;
    expect(await book.index.nearest(SHOP, RIGHT, 1, 0.706)).toMatchObject([{ key }]);
    const before = threads[0].requests;
    expect(await book.index.nearest(SHOP, Float32Array.of(-1, 1), 1, 0.9)).toEqual([]);
    expect(threads[0].requests - before).toBe(2);
  });

  it("gives one slice of a turn to all long searches together", async () => {
    let turns = 0;
    const { book } = makeLocal({ loop: countedLoop(1 / 10) });
    for (let id = 0; id < 200; id++) book.write(SHOP, `${id}`, [1, id]);
    await book.index.within(SHOP, RIGHT, -1);
    const count = (): void => {
      turns++;
      counting = setImmediate(count);
    };
    let counting = setImmediate(count);
    const searches = Array.from({ length: 30 }, () => book.index.within(SHOP, RIGHT, -1));
    const found = await Promise.all(searches).finally(() => clearImmediate(counting));
    expect(found.flat()).toHaveLength(30 * 200);
    // A slice has time for ten answers, or one more.
    expect(turns).toBeGreaterThan(30 * 16);
  });

  it("looks for a question behind only so many answers to it whose time is up", async () => {
    const { book } = makeLocal({ limits: { sameQuestionsMax: 3 } });
    const keys = ["4", "3", "2", "1"].map((id) => book.write(SHOP, id, [1, 0]));
    await book.index.ready();
    const found = keys.slice(0, 3).map((key) => {
      book.run("PEXPIRE", key, "10");
      book.nowMs += 11;
      return book.index.toQuestion(SHOP, "?");
    });
    expect(found).toEqual([keys[1], keys[2], null]);
    expect(await book.index.nearest(SHOP, RIGHT, 1)).toMatchObject([{ key: keys[3] }]);
    book.removeExpired();
    expect(book.index.toQuestion(SHOP, "?")).toBe(keys[3]);
  });

  it("finds the next when the time of one is up that was far nearer than all others", async () => {
    const { book } = makeLocal();
    book.run("PEXPIRE", book.write(SHOP, "1", [1, 0]), "10");
    const next = book.write(SHOP, "2", [1, 1]);
    book.write(SHOP, "3", [0, 1]);
    await book.index.ready();
    book.nowMs += 11;
    expect((await book.index.nearest(SHOP, RIGHT, 1)).map(({ key }) => key)).toEqual([next]);
  });

  it("finds the very nearest among 16 that their compact forms can not tell apart", async () => {
    const { book } = makeLocal();
    const keys = Array.from({ length: 16 }, (_, id) => book.write(SHOP, `${id}`, [1, id / 10_000]));
    for (const [id, key] of keys.entries()) {
      const [found] = await book.index.nearest(SHOP, Float32Array.of(1, id / 10_000), 1);
      expect(found.key).toBe(key);
    }
  });

  it("does not read an answer again that only has another expiry", async () => {
    const { book, threads } = makeLocal();
    const key = book.write(SHOP, "1", [1, 0]);
    await book.index.ready();
    const [thread] = threads;
    const sent = thread.requests;
    book.run("PEXPIRE", key, "1000");
    book.run("PERSIST", key);
    await book.index.ready();
    expect(thread.requests).toBe(sent);
  });

  it("reads everything anew when its thread was lost", async () => {
    const { book, threads } = makeLocal({ limits: { restartDelayMs: 1 } });
    const key = book.write(SHOP, "1", [1, 0]);
    await book.index.ready();
    threads[0].isHeld = true;
    const search = book.index.nearest(SHOP, RIGHT, 1);
    await until(() => threads[0].isAsked);
    threads[0].emit("exit", 1);
    expect((await search).map((found) => found.key)).toEqual([key]);
    expect(threads).toHaveLength(2);
    expect(book.warnings).toEqual(["the vector index thread exited"]);
  });

  it("finds texts while its thread is lost again and again, and says why it finds no meaning", async () => {
    const planned: (() => void)[] = [];
    const after = (_delayMs: number, run: () => void): LoopTimer => {
      planned.push(run);
      return { refresh: () => undefined, close: () => undefined };
    };
    const { book, threads } = makeLocal({ loop: { ...countedLoop(), after } });
    const key = book.write(SHOP, "1", [1, 0], "Where?");
    await book.index.ready();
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
    await expect(book.index.nearest(SHOP, RIGHT, 1)).rejects.toMatchObject(refused);
    expect(book.index.toQuestion(SHOP, "where?")).toBe(key);
    const registry = new Registry();
    registerMetrics(registry, answersMetrics(book.index));
    const metrics = await registry.metrics();
    expect(metrics).toContain("\nferrite_answers_search_refused 1\n");
    expect(metrics).toContain("\nferrite_answers_vector_losses_total 3\n");
    expect(book.warnings).toHaveLength(RESTARTS.waitedForMax + 1);
    // The next one is sound.
    for (const run of planned.splice(0)) run();
    expect(await book.index.nearest(SHOP, RIGHT, 1)).toHaveLength(1);
  });

  it("sends the vectors of a place that is searched before those of others", async () => {
    const { book, threads } = makeLocal({ limits: { sentBytesMax: 1 } });
    book.write(SHOP, "0", [1, 0]);
    await book.index.ready();
    const [thread] = threads;
    thread.isHeld = true;
    for (let id = 1; id < 50; id++) book.write(SHOP, `${id}`, [1, 0]);
    const small = { ...SHOP, scope: "small" };
    const key = book.write(small, "1", [1, 0]);
    await book.index.ready();
    expect(book.index.count).toBe(51);
    const search = book.index.nearest(small, RIGHT, 1);
    thread.isHeld = false;
    thread.answer();
    const before = thread.requests;
    expect((await search).map((found) => found.key)).toEqual([key]);
    expect(thread.requests - before).toBeLessThan(5);
    expect(await book.index.nearest(SHOP, RIGHT, 50)).toHaveLength(50);
  });

  it("ends with the node, and says so", async () => {
    const { book, threads } = makeLocal();
    book.write(SHOP, "1", [1, 0]);
    await book.index.ready();
    threads[0].isHeld = true;
    const search = book.index.nearest(SHOP, RIGHT, 1);
    await until(() => threads[0].isAsked);
    await book.index.close();
    await expect(search).rejects.toMatchObject({ code: "CLOSED" });
    await expect(book.index.ready()).rejects.toMatchObject({ code: "CLOSED" });
    expect(book.keyEvents.listens).toBe(false);
  });

  it("is not led astray by an answer that takes the place of another one in its table", async () => {
    const { book, threads } = makeLocal();
    const gone = Array.from({ length: 40 }, (_, id) => book.write(SHOP, `${id}`, [1, 0]));
    const near = book.write(SHOP, "near", [1, 1]);
    await book.index.ready();
    const [thread] = threads;
    thread.isHeld = true;
    const search = book.index.nearest(SHOP, RIGHT, 1);
    await until(() => thread.isAsked);
    book.run("DEL", ...gone);
    for (const id of gone.keys()) book.write(SHOP, `new ${id}`, [0, 1]);
    await book.index.ready();
    expect(book.index.count).toBe(41);
    thread.isHeld = false;
    thread.answer();
    expect((await search).map(({ key }) => key)).toEqual([near]);
  });
});

describe("The limits of the index of answers", () => {
  it("finds no more answers than it may, and says so once", async () => {
    const { book } = makeLocal({ limits: { answersMax: 2 } });
    await book.index.ready();
    for (const id of ["1", "2", "3", "4"]) {
      book.write(SHOP, id, [1, 0]);
      await book.index.ready();
    }
    expect(book.index.count).toBe(2);
    expect(book.warnings).toEqual(["the semantic cache has more entries than this node can index"]);
  });

  it("walks through all keys when more have changed than may wait", async () => {
    const { book } = makeLocal({ limits: { answersMax: 20 } });
    await book.index.ready();
    for (let round = 0; round < 3; round++) {
      for (let id = 0; id < 15; id++) book.write(SHOP, `${round}.${id}`, [1, 0]);
      for (let id = 0; id < 15; id++) book.run("DEL", `answer:gpt-4:shop::${round}.${id}`);
    }
    book.write(SHOP, "1", [1, 0]);
    await book.index.ready();
    expect(book.index.count).toBe(1);
  });

  it("knows only so many places, and goes on with those", async () => {
    const { book } = makeLocal({ limits: { spacesMax: 1 } });
    await book.index.ready();
    for (const id of ["1", "2"]) {
      book.write(SHOP, id, [1, 0]);
      book.write({ ...SHOP, scope: "other" }, id, [1, 0]);
      await book.index.ready();
    }
    expect([...book.index.places()]).toEqual([{ place: SHOP, count: 2, dimensions: 2 }]);
    expect(book.warnings).toHaveLength(1);
  });

  it("leaves in the keyspace what its thread can not take yet", async () => {
    const { book, threads } = makeLocal({ limits: { sentBytesMax: 500 } });
    book.write(SHOP, "0", [1, 0]);
    await book.index.ready();
    threads[0].isHeld = true;
    const before = threads[0].requests;
    for (let id = 1; id < 100; id++) {
      book.write(SHOP, `${id}`, [1, 0]);
      await book.index.ready();
    }
    expect(book.index.count).toBe(100);
    expect(threads[0].requests - before).toBeLessThan(30);
    threads[0].isHeld = false;
    threads[0].answer();
    expect(await book.index.nearest(SHOP, RIGHT, 100)).toHaveLength(100);
  });

  it("does not compare questions that are too long", async () => {
    const { book } = makeLocal({ limits: { questionBytesMax: 10 } });
    const key = book.write(SHOP, "1", [1, 0], "0123456789");
    book.write(SHOP, "2", [1, 0], "0123456789x");
    await book.index.ready();
    expect(book.index.toQuestion(SHOP, "0123456789")).toBe(key);
    expect(book.index.toQuestion(SHOP, "0123456789x")).toBeNull();
    expect(await book.index.nearest(SHOP, RIGHT, 2)).toHaveLength(2);
  });

  it("gives up a search that takes too long, and takes only so many", async () => {
    const loop = new SlowLoop();
    const { book, threads } = makeLocal({ limits: { searchMsMax: 20, searchesMax: 2 }, loop });
    book.write(SHOP, "1", [1, 0]);
    await book.index.ready();
    threads[0].isHeld = true;
    const searches = [1, 2, 3].map(() => book.index.nearest(SHOP, RIGHT, 1));
    loop.pass(20);
    const codes = (await Promise.allSettled(searches)).map(
      (outcome) => outcome.status === "rejected" && (outcome.reason as { code: string }).code,
    );
    expect(codes).toEqual(["TOO_SLOW", "TOO_SLOW", "BUSY"]);
    threads[0].isHeld = false;
    threads[0].answer();
    // Those that were given up come to their end.
    const search = (): Promise<unknown> => book.index.nearest(SHOP, RIGHT, 1).catch(() => []);
    await expect.poll(search).toHaveLength(1);
  });

  it("asks its thread no more for a search that is given up", async () => {
    const loop = new SlowLoop();
    const { book, threads } = makeLocal({ limits: { searchesMax: 1 }, loop });
    for (let id = 0; id < 100; id++) book.run("PEXPIRE", book.write(SHOP, `${id}`, [1, id]), "10");
    await book.index.nearest(SHOP, RIGHT, 1);
    book.nowMs += 11;
    const before = threads[0].requests;
    const search = book.index.nearest(SHOP, RIGHT, 1);
    loop.pass(10_000);
    await expect(search).rejects.toMatchObject({ code: "TOO_SLOW" });
    // There is room for one search: when the next is taken, that one is over.
    await expect.poll(() => book.index.ready()).toBeUndefined();
    expect(threads[0].requests - before).toBe(1);
  });

  it("says that vectors are still on their way", async () => {
    const loop = new SlowLoop();
    const { book, threads } = makeLocal({ limits: { searchMsMax: 20, sentBytesMax: 1 }, loop });
    for (let id = 0; id < 3; id++) book.run("SET", `answer:gpt-4:shop::${id}`, replyBytes([1, 0]));
    await book.index.ready();
    threads[0].isHeld = true;
    const search = book.index.nearest(SHOP, RIGHT, 1);
    loop.pass(20);
    await expect(search).rejects.toMatchObject({ code: "STILL_READING" });
  });

  it("gets on in every slice, also when the machine stands still for all of it", async () => {
    const { book, threads } = makeLocal({ loop: countedLoop(1000) });
    book.write(SHOP, "0", [0, 1]);
    await book.index.ready();
    expect(threads).toHaveLength(1);
    const key = book.write(SHOP, "1", [1, 0], "Where?");
    expect(book.index.toQuestion(SHOP, "where?")).toBe(key);
    expect(await book.index.nearest(SHOP, RIGHT, 1)).toMatchObject([{ key }]);
  });
});
