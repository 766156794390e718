import { afterEach, expect, it } from "vitest";
import type { CacheNamespace } from "../../../src/search/semantic-cache/cache-namespace.ts";
import { writeCacheEntry } from "../../../src/search/semantic-cache/entry-record.ts";
import { cacheEntryKey } from "../../../src/search/semantic-cache/cache-namespace.ts";
import type { SemanticCacheLimits } from "../../../src/search/semantic-cache/limits.ts";
import { IndexedCache } from "./indexed-cache.ts";
import { LocalVectors } from "../worker/local-vectors.ts";

const SHOP: CacheNamespace = { model: "m", scope: "shop", conversation: "" };
const BANK: CacheNamespace = { model: "m", scope: "bank", conversation: "" };

const books: IndexedCache[] = [];
afterEach(async () => {
  for (const book of books.splice(0)) await book.index.close();
});

function open(limits: Partial<SemanticCacheLimits> = {}): IndexedCache {
  const book = new IndexedCache({ limits, startWorker: () => new LocalVectors().worker });
  books.push(book);
  return book;
}

let written = 0;

function write(
  book: IndexedCache,
  place: CacheNamespace,
  embedding: readonly number[],
  { question = `question ${written}`, answer = `answer ${written}` } = {},
): string {
  const key = cacheEntryKey(place, `${written++}`);
  const more = { question, answer, partEnds: [], tokens: 0, milliseconds: 0 };
  const record = writeCacheEntry({ embedding: Float32Array.from(embedding), ...more });
  book.run("SET", key, record);
  return key;
}

/** So many in each place, each as near to the next as that is to its next. */
function fill(book: IndexedCache, place: CacheNamespace, count: number): void {
  for (let at = 0; at < count; at++) write(book, place, [Math.cos(at / 100), Math.sin(at / 100)]);
}

it("says how similar the nearest answer is that is different, and leaves out what is gone", async () => {
  const book = open();
  write(book, SHOP, [1, 0], { question: "How long?" });
  write(book, SHOP, [1, 0], { question: " how LONG? " });
  write(book, SHOP, [0.8, 0.6], { answer: "no" });
  write(book, SHOP, [0.8, 0.6], { answer: "no" });
  const gone = write(book, SHOP, [0.9, 0.1]);
  book.run("PEXPIRE", gone, "10");
  write(book, BANK, [1, 0]);
  await book.index.ready();
  book.nowMs += 11;
  const found = await book.index.nearestOthers([SHOP, BANK]);
  expect(found).toEqual(Array(4).fill(expect.closeTo(0.8, 6)));
  expect(await book.index.nearestOthers([])).toEqual([]);
  expect(await book.index.nearestOthers([{ ...SHOP, model: "none" }])).toEqual([]);
});

it("compares a bounded sample, in which small places have their share", async () => {
  const book = open({ comparedMax: 20 });
  fill(book, SHOP, 300);
  expect((await book.index.nearestOthers([SHOP])).length).toBeLessThanOrEqual(20);
  expect((await book.index.nearestOthers([SHOP])).length).toBeGreaterThan(15);
  write(book, BANK, [1, 0]);
  write(book, BANK, [0, 1]);
  const found = await book.index.nearestOthers([SHOP, BANK]);
  expect(found.filter((similarity) => similarity < 0.1)).toHaveLength(2);
  expect(found.length).toBeGreaterThan(15);
});

it("stops when its time is up", async () => {
  const book = open({ comparingMsMax: 0 });
  fill(book, SHOP, 10);
  expect(await book.index.nearestOthers([SHOP])).toEqual([]);
});

it("works for one who asks at a time", async () => {
  const book = open();
  fill(book, SHOP, 10);
  const first = book.index.nearestOthers([SHOP]);
  await expect(book.index.nearestOthers([SHOP])).rejects.toMatchObject({ code: "BUSY" });
  expect(await first).toHaveLength(10);
  expect(await book.index.nearestOthers([SHOP])).toHaveLength(10);
});

it.each([0, 10_000])(
  "lets others have their turns, with %i numbers in this thread",
  async (nearNumbersMax) => {
    const book = open({ nearNumbersMax });
    fill(book, SHOP, 100);
    await book.index.ready();
    let isDone = false;
    let turns = 0;
    const turn = (): void => {
      turns++;
      if (!isDone) setImmediate(turn);
    };
    setImmediate(turn);
    expect(await book.index.nearestOthers([SHOP])).toHaveLength(100);
    isDone = true;
    expect(turns).toBeGreaterThan(20);
  },
);
