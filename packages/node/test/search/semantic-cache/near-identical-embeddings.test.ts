/** Tests searches among embeddings that are so close that their quantized forms are indistinguishable. */
import { expect, it, onTestFinished } from "vitest";
import type { SemanticCacheLimits } from "../../../src/search/semantic-cache/limits.ts";
import { LocalVectors } from "../worker/local-vectors.ts";
import { cosine } from "../vectors/exact-space.ts";
import { RandomVectors } from "../../engine/vectors/random-vectors.ts";
import { IndexedCache } from "./indexed-cache.ts";

const NAMESPACE = { model: "gpt-4", scope: "", conversation: "" };
const ASKED = 100;

function written(spread: number, limits: Partial<SemanticCacheLimits> = {}) {
  const thread = new LocalVectors();
  const cache = new IndexedCache({ limits, startWorker: () => thread.worker });
  onTestFinished(() => cache.index.close());
  const vectors = new RandomVectors(64, 1, 1);
  const embeddings = Array.from({ length: 300 }, () => [...vectors.next(spread)]);
  for (const [id, embedding] of embeddings.entries()) cache.write(NAMESPACE, `${id}`, embedding);
  const nearest = async (numbers: readonly number[]): Promise<number> => {
    const [{ id }] = await cache.index.nearest(NAMESPACE, Float32Array.from(numbers), 1, 0.9);
    return Number(id);
  };
  const foundAgain = async (): Promise<number> => {
    let count = 0;
    for (let id = 0; id < ASKED; id++) if ((await nearest(embeddings[id])) === id) count++;
    return count;
  };
  return { cache, thread, embeddings, nearest, foundAgain };
}

it.each([0.003, 0.01, 0.03])(
  "a search finds each entry by its own embedding among embeddings that differ only by random noise of scale %d",
  async (spread) => {
    expect(await written(spread).foundAgain()).toBe(ASKED);
  },
);

it("a search finds the exact nearest entry for at least 99 of 100 queries that are close to a stored embedding", async () => {
  const { embeddings, nearest } = written(0.02);
  let count = 0;
  for (const embedding of embeddings.slice(0, ASKED)) {
    const question = Float32Array.from(embedding, (number) => number + 0.05);
    const cosines = embeddings.map((one) => cosine(question, Float32Array.from(one)));
    if (cosines[await nearest([...question])] === Math.max(...cosines)) count++;
  }
  expect(count / ASKED).toBeGreaterThanOrEqual(0.99);
});

it("many duplicates of one embedding do not prevent finding a nearly identical embedding", async () => {
  const { cache, embeddings, nearest } = written(0);
  for (let place = 0; place < 20; place++) {
    const other = embeddings[0].with(place, embeddings[0][place] + 0.02);
    const key = cache.write(NAMESPACE, "1000", other);
    expect(await nearest(other)).toBe(1000);
    cache.run("DEL", key);
  }
});

it("a search compares at most rivalsMax nearly equal candidates, even if it then misses the nearest entry", async () => {
  const { thread, foundAgain } = written(0.01, { rivalsMax: 16 });
  expect(await foundAgain()).toBeLessThan(ASKED / 2);
  expect(thread.searches).toBe(ASKED);
});

it.each([
  ["identical embeddings", 0, 0.05],
  ["embeddings that are far apart", 3, 0.05],
  ["a query that misses all entries", 0.01, 1],
])("a lookup needs only one search in the worker for %s", async (_what, spread, shift) => {
  const { thread, embeddings, nearest } = written(spread);
  await nearest(embeddings[0].map((number) => number + shift));
  expect(thread.searches).toBe(1);
});
