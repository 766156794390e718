/**
 * Compares unions, intersections and differences with those of redis-server. The sets and sorted sets vary widely in size, which is
 * rare in the general random requests.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { scaled } from "../depth.ts";
import { OWN_READERS_MAX } from "../../packages/node/src/engine/commands/set-readers.ts";
import { compareSequences } from "./differential.ts";
import { explainDifference } from "./explained.ts";
import { Prng } from "./prng.ts";
import { missingRedis, startRedis, type RedisServer } from "./redis-server.ts";
import { TableTarget } from "./table-target.ts";

const FIRST_SEED = Number(process.env["COMPAT_FIRST_SEED"] ?? 1);
const SEEDS = Number(process.env["COMPAT_SEEDS"] ?? scaled(12));
const SIZES = [3, 100, 140, 600, 2500];
const SETS = ["s1", "s2", "s3"];
const SORTED_SETS = ["z1", "z2", "z3"];
const COMBINATIONS = 8;

function requestsOf(prng: Prng): string[][] {
  const stem = prng.pick(["", "member:"]);
  const members = (): string[] =>
    Array.from({ length: prng.pick(SIZES) }, () => `${stem}${prng.below(3000)}`);
  const few = (keys: readonly string[]): string[] =>
    Array.from({ length: 1 + prng.below(3) }, () => prng.pick(keys));
  const some = (keys: readonly string[]): string[] =>
    prng.oneIn(4)
      ? // Name more source keys than OWN_READERS_MAX. The keys beyond that limit get no dedicated iterator, so they take a separate code path.
        [...Array<string>(OWN_READERS_MAX - 1).fill(prng.pick(keys)), ...few(keys), ...few(keys)]
      : few(keys);
  const requests = [
    ...SETS.map((key) => ["SADD", key, ...members()]),
    ...SORTED_SETS.map((key) => [
      "ZADD",
      key,
      ...members().flatMap((m) => [`${prng.below(50)}`, m]),
    ]),
  ];
  for (let made = 0; made < COMBINATIONS; made++) {
    const operation = prng.pick(["UNION", "INTER", "DIFF"]);
    const sources = some([...SETS, ...SORTED_SETS]);
    const counted = [`${sources.length}`, ...sources];
    const weights =
      operation === "DIFF" ? [] : ["WEIGHTS", ...sources.map((_, at) => `${at + 0.5}`)];
    const [set, sortedSet] = [prng.pick([...SETS, "s"]), prng.pick([...SORTED_SETS, "z"])];
    requests.push(
      ["ZINTERCARD", ...counted, "LIMIT", prng.pick(["0", "50"])],
      [`Z${operation}`, ...counted, "WITHSCORES"],
      [`Z${operation}STORE`, sortedSet, ...counted, ...weights],
      ["ZRANGE", sortedSet, "0", "-1", "WITHSCORES"],
      ["ZMSCORE", sortedSet, ...members()],
      [`S${operation}STORE`, set, ...some(SETS)],
      ["SORT", set, "ALPHA"],
      ["SMISMEMBER", set, ...members()],
    );
  }
  return requests;
}

describe.skipIf(missingRedis() !== null)("redis-server and Ferrite", () => {
  let redis: RedisServer;
  beforeAll(async () => {
    redis = await startRedis();
  });
  afterAll(async () => {
    await redis.stop();
  });

  test("give the same results when they combine large collections", async () => {
    const sequences = Array.from({ length: SEEDS }, (_, at) => {
      const seed = FIRST_SEED + at;
      return { seed, requests: requestsOf(new Prng(seed)) };
    });
    const theirs = await redis.target.open(2);
    const ours = await new TableTarget().open(2);
    const result = await compareSequences(theirs, ours, { sequences, explain: explainDifference });
    await theirs.close();
    expect(result.differences).toEqual([]);
    expect(result.compared).toBe(sequences.flatMap(({ requests }) => requests).length);
  });
});
