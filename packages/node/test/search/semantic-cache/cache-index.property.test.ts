/** Checks that, after any changes to keys, the semantic cache index gives the same results as a full scan of the keyspace. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import {
  cacheEntryKey,
  readCacheEntryKey,
  type CacheNamespace,
} from "../../../src/search/semantic-cache/cache-namespace.ts";
import { readAnswer } from "../../../src/search/semantic-cache/entry-record.ts";
import { plainQuestion } from "../../../src/search/semantic-cache/question.ts";
import { cosine, hasDirection } from "../../../src/search/vectors/cosine.ts";
import { byteString } from "../../../src/engine/resp/byte-strings.ts";
import { until } from "../../server/redis/support/until.ts";
import { replyBytes, IndexedCache } from "./indexed-cache.ts";
import { LocalVectors } from "../worker/local-vectors.ts";

const NAMESPACES: readonly CacheNamespace[] = [
  { model: "gpt", scope: "", conversation: "" },
  { model: "gpt", scope: "shop", conversation: "" },
];
const QUESTIONS = ["What is it?", " what  IS it? ", "Why?"];

const key = fc
  .tuple(fc.constantFrom(...NAMESPACES), fc.constantFrom("1", "2", "3", "4"))
  .map(([place, id]) => cacheEntryKey(place, id));
const embedding = fc.array(fc.integer({ min: -2, max: 2 }), { minLength: 2, maxLength: 3 });
const value = fc
  .tuple(embedding, fc.constantFrom(...QUESTIONS))
  .map(([numbers, question]) => replyBytes(numbers, question));

/**
 * Values for `nearNumbersMax`, the size up to which a namespace is searched on the main thread instead of in the worker. With 0 no
 * namespace qualifies, with 5 only small namespaces do, and with 1000 all do.
 */
const nearMax = fc.constantFrom(0, 5, 1000);

/**
 * The words of a Redis command. If the first word starts with "+", the step is instead an event that `applyStep` simulates, such as
 * time passing.
 */
type Step = readonly (string | Buffer)[];
const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 8, arbitrary: fc.tuple(fc.constant("SET"), key, value) },
  fc.tuple(fc.constant("SET"), key, value, fc.constant("PX"), fc.constant("100")),
  fc.tuple(fc.constant("RENAME"), key, key),
  fc.tuple(fc.constant("COPY"), key, key, fc.constant("REPLACE")),
  fc.tuple(fc.constant("SETRANGE"), key, fc.nat(50).map(String), fc.constant("\u0001")),
  fc.tuple(fc.constant("PEXPIRE"), key, fc.constantFrom("-1", "50", "200")),
  fc.tuple(fc.constantFrom("PERSIST", "DEL", "GETDEL"), key),
  fc.tuple(fc.constantFrom("APPEND", "SET", "LPUSH"), key, fc.constant("no answer")),
  fc.tuple(fc.constant("SUNIONSTORE"), key, fc.constant("set")),
  fc.constant(["FLUSHALL"]),
  fc.tuple(fc.constant("+restored"), key, key),
  fc.constant(["+expired keys are removed"]),
  fc.tuple(fc.constant("+milliseconds pass"), fc.nat(100).map(String)),
  fc.array(fc.tuple(key, value)).map((keys) => ["+another state", ...keys.flat()]),
);

function applyStep(cache: IndexedCache, [name, ...words]: Step): void {
  if (name === "+restored") restore(cache, String(words[0]), String(words[1]));
  else if (name === "+expired keys are removed") cache.removeExpired();
  else if (name === "+milliseconds pass") cache.nowMs += Number(words[0]);
  else if (name === "+another state") cache.replaceState(words);
  else cache.run(name, ...words);
}

function restore(cache: IndexedCache, from: string, to: string): void {
  const dumped = cache.run("DUMP", from);
  // A null reply means that the source key does not exist.
  if (dumped.toString("latin1") === "$-1\r\n") return;
  const payload = Buffer.from(dumped.subarray(dumped.indexOf("\n") + 1, -2));
  expect(cache.run("RESTORE", to, "0", payload, "REPLACE").toString()).toBe("+OK\r\n");
}

/** All live cache entries, found without the index. */
function stored({ keyspace, nowMs }: IndexedCache) {
  const found: {
    key: string;
    place: CacheNamespace;
    id: string;
    numbers: Float32Array;
    question: string;
  }[] = [];
  keyspace.forEach(nowMs, (ref) => {
    const start = keyspace.keyStart(ref);
    const name = byteString(keyspace.keyBuffer(ref), start, start + keyspace.keyLength(ref));
    const names = readCacheEntryKey(name);
    const at = keyspace.valueStart(ref);
    const bytes = keyspace.valueBuffer(ref).subarray(at, at + keyspace.valueLength(ref));
    const answer = names === null ? null : readAnswer(Buffer.from(bytes));
    if (names === null || answer === null || !hasDirection(answer.embedding)) return;
    const { embedding: numbers, question } = answer;
    found.push({ key: name, ...names, numbers, question: plainQuestion(question) });
  });
  return found;
}

async function compare(cache: IndexedCache, query: Float32Array, count: number): Promise<void> {
  const { index } = cache;
  const all = stored(cache);
  for (const place of NAMESPACES) {
    const here = all.filter((answer) => answer.place.scope === place.scope);
    const similar = here
      .filter(({ numbers }) => numbers.length === query.length)
      .map(({ key: name, id, numbers }) => ({ key: name, id, similarity: cosine(query, numbers) }))
      .sort((one, other) => other.similarity - one.similarity);
    const wanted = hasDirection(query) ? similar : [];
    const nearest = await index.nearest(place, query, count);
    // Entries with equal similarity may be returned in any order.
    expect(nearest.map(({ similarity }) => similarity)).toEqual(
      wanted.slice(0, count).map(({ similarity }) => similarity),
    );
    for (const found of nearest) expect(wanted).toContainEqual(found);
    const within = await index.within(place, query, 0.5);
    expect(new Set(within)).toEqual(new Set(wanted.filter(({ similarity }) => similarity >= 0.5)));
    await index.ready();
    for (const question of QUESTIONS) {
      const asked = here.filter((answer) => answer.question === plainQuestion(question));
      const newest = asked
        .map(({ key: name }) => name)
        .sort()
        .at(-1);
      expect(index.toQuestion(place, question)).toBe(newest ?? null);
    }
  }
  for (const id of ["1", "2", "3", "4"]) {
    const keys = all.filter((answer) => answer.id === id).map(({ key: name }) => name);
    expect(keys.length === 0 ? [null] : keys).toContain(index.byId(id));
  }
  cache.removeExpired();
  await index.ready();
  expect(index.count).toBe(all.length);
  const namespaces = [...index.places()];
  const isOf = (place: CacheNamespace) => (answer: { place: CacheNamespace }) =>
    answer.place.scope === place.scope;
  const filled = NAMESPACES.filter((place) => all.some(isOf(place)));
  expect(new Set(namespaces.map(({ place }) => place))).toEqual(new Set(filled));
  for (const { place, count } of namespaces) expect(count).toBe(all.filter(isOf(place)).length);
}

test("the semantic cache index finds exactly the entries that are in the keyspace", async () => {
  const asked = fc.tuple(
    fc.array(step, { maxLength: 8 }),
    embedding,
    fc.integer({ min: 1, max: 3 }),
  );
  await fc.assert(
    fc.property(fc.array(asked, { maxLength: 5 }), nearMax, async (rounds, nearNumbersMax) => {
      const vectors = new LocalVectors();
      const cache = new IndexedCache({
        startWorker: () => vectors.worker,
        limits: { nearNumbersMax },
      });
      for (const [steps, query, count] of rounds) {
        for (const words of steps) applyStep(cache, words);
        await compare(cache, Float32Array.from(query), count);
      }
      cache.run("FLUSHALL");
      await until(() => vectors.spaces.usedBytes === 0 && cache.index.vectorBytes === 0);
      await cache.index.close();
    }),
    { numRuns: scaled(100) },
  );
});
