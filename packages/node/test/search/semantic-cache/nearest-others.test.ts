import { afterEach, expect, it } from "vitest";
import type { CacheNamespace } from "../../../src/search/semantic-cache/cache-namespace.ts";
import { writeCacheEntry } from "../../../src/search/semantic-cache/entry-record.ts";
import { cacheEntryKey } from "../../../src/search/semantic-cache/cache-namespace.ts";
import type { SemanticCacheLimits } from "../../../src/search/semantic-cache/limits.ts";
import { IndexedCache } from "./indexed-cache.ts";
import { LocalVectors } from "../worker/local-vectors.ts";

const SHOP: CacheNamespace = { model: "m", scope: "shop", conversation: "" };
const BANK: CacheNamespace = { model: "m", scope: "bank", conversation: "" };

const caches: IndexedCache[] = [];
afterEach(async () => {
  for (const cache of caches.splice(0)) await cache.index.close();
});

function open(limits: Partial<SemanticCacheLimits> = {}): IndexedCache {
  const cache = new IndexedCache({ limits, startWorker: () => new LocalVectors().worker });
  caches.push(cache);
  return cache;
}

let written = 0;

function write(
  cache: IndexedCache,
  place: CacheNamespace,
  embedding: readonly number[],
  { question = `question ${written}`, answer = `answer ${written}` } = {},
): string {
  const key = cacheEntryKey(place, `${written++}`);
  const more = { question, answer, partEnds: [], tokens: 0, milliseconds: 0 };
  const record = writeCacheEntry({ embedding: Float32Array.from(embedding), ...more });
  cache.run("SET", key, record);
  return key;
}

/** Writes `count` evenly spaced entries to the namespace. */
function fill(cache: IndexedCache, place: CacheNamespace, count: number): void {
  for (let at = 0; at < count; at++) write(cache, place, [Math.cos(at / 100), Math.sin(at / 100)]);
}

it("nearestOthers reports each entry's similarity to the nearest entry with a different question and response, and ignores expired entries", async () => {
  const cache = open();
  write(cache, SHOP, [1, 0], { question: "How long?" });
  write(cache, SHOP, [1, 0], { question: " how LONG? " });
  write(cache, SHOP, [0.8, 0.6], { answer: "no" });
  write(cache, SHOP, [0.8, 0.6], { answer: "no" });
  const gone = write(cache, SHOP, [0.9, 0.1]);
  cache.run("PEXPIRE", gone, "10");
  write(cache, BANK, [1, 0]);
  await cache.index.ready();
  cache.nowMs += 11;
  const found = await cache.index.nearestOthers([SHOP, BANK]);
  expect(found).toEqual(Array(4).fill(expect.closeTo(0.8, 6)));
  expect(await cache.index.nearestOthers([])).toEqual([]);
  expect(await cache.index.nearestOthers([{ ...SHOP, model: "none" }])).toEqual([]);
});

it("nearestOthers compares only a bounded sample of entries, which includes entries of small namespaces", async () => {
  const cache = open({ comparedMax: 20 });
  fill(cache, SHOP, 300);
  expect((await cache.index.nearestOthers([SHOP])).length).toBeLessThanOrEqual(20);
  expect((await cache.index.nearestOthers([SHOP])).length).toBeGreaterThan(15);
  write(cache, BANK, [1, 0]);
  write(cache, BANK, [0, 1]);
  const found = await cache.index.nearestOthers([SHOP, BANK]);
  expect(found.filter((similarity) => similarity < 0.1)).toHaveLength(2);
  expect(found.length).toBeGreaterThan(15);
});

it("nearestOthers stops comparing entries at its time limit", async () => {
  const cache = open({ comparingMsMax: 0 });
  fill(cache, SHOP, 10);
  expect(await cache.index.nearestOthers([SHOP])).toEqual([]);
});

it("nearestOthers refuses a second call with BUSY while the first is running", async () => {
  const cache = open();
  fill(cache, SHOP, 10);
  const first = cache.index.nearestOthers([SHOP]);
  await expect(cache.index.nearestOthers([SHOP])).rejects.toMatchObject({ code: "BUSY" });
  expect(await first).toHaveLength(10);
  expect(await cache.index.nearestOthers([SHOP])).toHaveLength(10);
});

it.each([0, 10_000])(
  "nearestOthers yields to the event loop while it compares entries, with nearNumbersMax %i",
  async (nearNumbersMax) => {
    const cache = open({ nearNumbersMax });
    fill(cache, SHOP, 100);
    await cache.index.ready();
    let isDone = false;
    let turns = 0;
    const turn = (): void => {
      turns++;
      if (!isDone) setImmediate(turn);
    };
    setImmediate(turn);
    expect(await cache.index.nearestOthers([SHOP])).toHaveLength(100);
    isDone = true;
    expect(turns).toBeGreaterThan(20);
  },
);
