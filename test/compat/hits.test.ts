/** Checks that random requests add the same amounts to `keyspace_hits` and `keyspace_misses` in redis-server and in Ferrite. */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { scaled } from "../depth.ts";
import { Evaluator } from "../../packages/node/test/engine/commands/evaluator.ts";
import { CommandGenerator, type Profile } from "./command-generator.ts";
import { Prng } from "./prng.ts";
import { missingRedis, startRedis, type RedisServer } from "./redis-server.ts";
import { encodeWords } from "./requests.ts";

const seeds = Number(process.env["COMPAT_SEEDS"] ?? scaled(5));
const REQUESTS_PER_SEED = 100;
/**
 * The minimum average number of compared requests per seed. Fewer would mean that replies diverge so early that the test compares
 * almost nothing.
 */
const COMPARED_PER_SEED_MIN = 5;
const PROFILES: readonly Profile[] = [
  "mixed",
  "bitmaps",
  "hyperloglogs",
  "hashes",
  "sets",
  "lists",
  "sort",
  "sortedSets",
  "geo",
  "streams",
  "types",
];
/** Redis counts each key of these commands twice. */
const COUNTED_TWICE: ReadonlySet<string> = new Set(["XREAD", "XREADGROUP"]);
/**
 * These commands are not compared, because Redis also counts their internal lookups: SCAN looks up each key's type, and SPOP looks
 * up a set again when it pops all members.
 */
const NOT_COMPARED: ReadonlySet<string> = new Set(["SCAN", "SPOP"]);
const STATISTICS = encodeWords(["INFO", "stats"]);
const RESET = encodeWords(["CONFIG", "RESETSTAT"]);

interface Comparison {
  readonly compared: number;
  readonly differences: readonly string[];
}

describe.skipIf(missingRedis() !== null)("redis-server and Ferrite", () => {
  let redis: RedisServer;
  beforeAll(async () => {
    redis = await startRedis();
  });
  afterAll(() => redis.stop());

  /**
   * Compares the hit and miss counts of each request. Stops at the first differing reply, for example from a command with a random
   * result, because the two data sets may differ from then on.
   */
  async function compare(requests: readonly string[][]): Promise<Comparison> {
    const session = await redis.target.open(2);
    await session.clear();
    const replies = await session.exchange(
      requests.flatMap((words) => [RESET, encodeWords(words), STATISTICS]),
    );
    await session.close();
    const ours = new Evaluator({ nowMs: () => Date.now(), random: Math.random });
    const differences: string[] = [];
    let compared = 0;
    for (const [index, words] of requests.entries()) {
      Object.assign(ours.lookups, { hits: 0, misses: 0 });
      const reply = ours.run(encodeWords(words));
      if (!reply.equals(replies[3 * index + 1])) break;
      const name = words[0].toUpperCase();
      // Requests that fail are skipped, because the number of lookups before an error is unspecified.
      if (reply.toString("latin1", 0, 1) === "-" || NOT_COMPARED.has(name)) continue;
      compared++;
      const times = COUNTED_TWICE.has(name) ? 2 : 1;
      const counted = [ours.lookups.hits * times, ours.lookups.misses * times].join();
      const theirs = countsIn(replies[3 * index + 2]);
      if (counted !== theirs) differences.push(`${words.join(" ")}: ${counted}, not ${theirs}`);
    }
    return { compared, differences };
  }

  test.each(PROFILES)("count the same hits and misses (%s)", async (profile) => {
    let compared = 0;
    for (let seed = 1; seed <= seeds; seed++) {
      const generator = new CommandGenerator(new Prng(seed), profile);
      const requests = Array.from({ length: REQUESTS_PER_SEED }, () => generator.next());
      const comparison = await compare(requests);
      expect(comparison.differences, `seed ${seed}`).toEqual([]);
      compared += comparison.compared;
    }
    expect(compared).toBeGreaterThan(seeds * COMPARED_PER_SEED_MIN);
  });
});

function countsIn(statistics: Buffer): string {
  return /keyspace_hits:(\d+)\s+keyspace_misses:(\d+)/.exec(String(statistics))!.slice(1).join();
}
