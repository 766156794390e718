/**
 * Sends random requests to redis-server and to Ferrite's command implementations. Both must emit the same keyspace events in the
 * same order, and invalidate the same keys for client-side caching. COMPAT_SEEDS=n runs more seeds, and COMPAT_FIRST_SEED=n sets
 * the first seed.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { scaled } from "../depth.ts";
import { Evaluator } from "../../packages/node/test/engine/commands/evaluator.ts";
import { readReply } from "../../packages/node/test/engine/commands/reply-tree.ts";
import { CommandGenerator, type Profile } from "./command-generator.ts";
import { explainKeyEvents } from "./explained-key-events.ts";
import { RecordedKeyEvents, type KeyEvents } from "./recorded-key-events.ts";
import { Prng } from "./prng.ts";
import { RedisKeyEvents } from "./redis-key-events.ts";
import { missingRedis, startRedis, type RedisServer } from "./redis-server.ts";
import { encodeWords } from "./requests.ts";

const seeds = Number(process.env["COMPAT_SEEDS"] ?? scaled(10));
const firstSeed = Number(process.env["COMPAT_FIRST_SEED"] ?? 1);
const REQUESTS_PER_SEED = 100;
/**
 * The event classes of `notify-keyspace-events`. Odd seeds enable only a random subset, which checks that each event belongs to the
 * right class.
 */
const CLASSES = "g$lshzxetdn";
/** The class of `expired` events is always enabled, because the comparison needs those events to explain some invalidations. */
const EXPIRED = "x";
/** The maximum length of a request or its events in a failure message. */
const SHOWN_CHARACTERS = 300;

const PROFILES: readonly Profile[] = [
  "field-expiry",
  "mixed",
  "floats",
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

describe.skipIf(missingRedis() !== null)("redis-server and Ferrite", () => {
  let redis: RedisServer;
  let theirs: RedisKeyEvents;
  const recorder = new RecordedKeyEvents();
  const ours = new Evaluator({ nowMs: () => Date.now(), random: Math.random });
  beforeAll(async () => {
    redis = await startRedis();
    theirs = await RedisKeyEvents.open(redis.target);
    ours.changes.changeListener = recorder;
  });
  afterAll(async () => {
    await theirs.close();
    await redis.stop();
  });

  /** Runs the requests on both servers. Returns a description of the first unexplained difference in their events, or null. */
  async function compare(seed: number, requests: readonly string[][]): Promise<string | null> {
    const random = new Prng(seed);
    const some = CLASSES.replaceAll(/./g, (letter) =>
      letter === EXPIRED || random.oneIn(3) ? letter : "",
    );
    const classes = seed % 2 === 0 ? CLASSES : some;
    const expected = await theirs.follow(requests.map(encodeWords), classes);
    ours.clear();
    recorder.classes = classes;
    recorder.take();
    for (const [index, words] of requests.entries()) {
      ours.run(encodeWords(words));
      const actual = recorder.take();
      if (isSame(expected[index], actual) || explainKeyEvents(words, expected[index], actual))
        continue;
      return [
        `seed ${seed}, classes ${classes}, request ${index}:`,
        ...requests.slice(Math.max(0, index - 12), index + 1).map(shown),
        `redis:   ${shown(expected[index])}`,
        `ferrite: ${shown(actual)}`,
      ].join("\n  ");
    }
    return null;
  }

  test.each(PROFILES)(
    "emit the same events and invalidations for random requests (%s)",
    async (profile) => {
      const differences: string[] = [];
      for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
        const generator = new CommandGenerator(new Prng(seed), profile);
        const requests = Array.from({ length: REQUESTS_PER_SEED }, () => generator.next());
        const difference = await compare(seed, requests);
        if (difference !== null) differences.push(difference);
      }
      expect(differences.slice(0, 5).join("\n\n")).toBe("");
    },
  );

  test("emit the same events for RESTORE, FLUSHALL and FLUSHDB", async () => {
    ours.run(encodeWords(["SET", "dumped", "v"]));
    const payload = readReply(ours.run(encodeWords(["DUMP", "dumped"])))!.node;
    const value = payload.kind === "bulk" ? payload.text! : "";
    const requests = [
      ["LPUSH", "a", "1"],
      ["RESTORE", "a", "0", value],
      ["RESTORE", "b", "0", value],
      ["RESTORE", "a", "100000", value, "REPLACE"],
      ["RESTORE", "a", "0", "damaged", "REPLACE"],
      ["RESTORE", "c", "1", value, "ABSTTL"],
      ["RESTORE", "a", "1", value, "ABSTTL", "REPLACE"],
      ["FLUSHALL"],
      ["FLUSHDB"],
    ];
    expect(await compare(2, requests)).toBeNull();
    const [first, refused, restored] = await theirs.follow(requests.map(encodeWords), CLASSES);
    expect(first).toEqual({ events: ["new a", "lpush a"], changed: ["a"] });
    expect(refused).toEqual({ events: [], changed: [] });
    expect(restored).toEqual({ events: ["new b", "restore b"], changed: ["b"] });
  });

  test("emit the same events for blocking commands that find data at once", async () => {
    const requests = [
      "RPUSH l 1 2 3",
      "BLPOP none l 1",
      "BRPOP l 1",
      "BLMOVE l m LEFT RIGHT 1",
      "BLMOVE m m LEFT RIGHT 1",
      "BRPOPLPUSH m l 1",
      "BLMPOP 1 2 none l LEFT COUNT 5",
      "ZADD z 1 a 2 b 3 c",
      "BZPOPMIN none z 1",
      "BZPOPMAX z 1",
      "BZMPOP 1 1 z MIN COUNT 5",
    ];
    expect(
      await compare(
        2,
        requests.map((request) => request.split(" ")),
      ),
    ).toBeNull();
  });
});

function isSame(theirs: KeyEvents, ours: KeyEvents): boolean {
  return JSON.stringify(theirs) === JSON.stringify(ours);
}

function shown(value: unknown): string {
  return JSON.stringify(value).slice(0, SHOWN_CHARACTERS);
}
