/**
 * Sends random HGETDEL, HGETEX and HSETEX requests to redis-server and to Ferrite, and compares the results. COMPAT_SEEDS=n runs
 * more seeds.
 */
import { expect, test } from "vitest";
import { scaled } from "../depth.ts";
import { Evaluator } from "../../packages/node/test/engine/commands/evaluator.ts";
import { RecordedKeyEvents } from "./recorded-key-events.ts";
import { Prng } from "./prng.ts";
import { RedisKeyEvents } from "./redis-key-events.ts";
import { missingRedis, startRedis } from "./redis-server.ts";
import { encodeWords } from "./requests.ts";
import { TableTarget } from "./table-target.ts";

const missing = missingRedis();
const SEEDS = Number(process.env["COMPAT_SEEDS"] ?? scaled(150));
const REQUESTS = 100;
const FIELDS = ["a", "b", "c", "EX", "FIELDS"];
/** Each valid expiry time is either immediate or far in the future, because the two servers read their clocks at different moments. */
const TIMES = ["0", "100000000", "99999999999999", "-1", "x", ""];
const MOMENTS = ["0", "1", "4102444800", "4102444800000", "99999999999999999", "-1", "x"];

const CLASSES = "g$lshztxe";
const CHANGES =
  `HSET h a 1 b 2 c 3|HGETDEL h FIELDS 2 a none|HGETDEL h FIELDS 1 none|HGETEX h EX 10 FIELDS 2 b none|HGETEX h FIELDS 1 b
HGETEX h PERSIST FIELDS 1 b|HGETEX h PERSIST FIELDS 1 b|HGETEX h EXAT 1 FIELDS 1 b|HGETEX h EXAT 1 FIELDS 1 b|HGETDEL h FIELDS 1 c
HSETEX h FIELDS 1 a 1|HSETEX h EX 10 FIELDS 2 a 1 b 2|HSETEX h KEEPTTL FIELDS 2 a 1 b 2|HSETEX h FNX FIELDS 1 a 1|HSETEX h EXAT 1 FIELDS 1 a 2
HSETEX h EXAT 1 FIELDS 2 b 2 c 4|HSETEX new EXAT 1 FIELDS 1 b 2|HSETEX new FXX FIELDS 1 a 1`.split(
    /[|\n]/,
  );

function fields(random: Prng, hasValues: boolean): string[] {
  const count = 1 + random.below(3);
  const named = Array.from({ length: count }, () => {
    return hasValues ? [random.pick(FIELDS), String(random.below(9))] : [random.pick(FIELDS)];
  }).flat();
  const statedCount = random.oneIn(15) ? random.pick(["0", "-1", "x", "9", "1"]) : String(count);
  return [random.oneIn(30) ? "FIELD" : random.pick(["FIELDS", "fields"]), statedCount, ...named];
}

function options(random: Prng, word: string): string[] {
  if (random.oneIn(3)) return [];
  if (random.oneIn(4)) return [word];
  const isMoment = random.oneIn(2);
  const name = random.pick(isMoment ? ["EXAT", "PXAT"] : ["EX", "PX"]);
  return [name, random.pick(isMoment ? MOMENTS : TIMES), ...(random.oneIn(20) ? [word] : [])];
}

function next(random: Prng): string[] {
  const key = random.pick(["h", "h", "h", "k", "text", "none"]);
  switch (random.below(8)) {
    case 0:
      return ["HGETDEL", key, ...fields(random, false)];
    case 1:
    case 2: {
      const parts = [options(random, "PERSIST"), fields(random, false)];
      return ["HGETEX", key, ...(random.oneIn(6) ? parts.toReversed() : parts).flat()];
    }
    case 3:
    case 4: {
      const condition = random.oneIn(3) ? [random.pick(["FNX", "FXX"])] : [];
      const parts = [condition, options(random, "KEEPTTL"), fields(random, true)];
      return ["HSETEX", key, ...(random.oneIn(6) ? parts.toReversed() : parts).flat()];
    }
    case 5:
      return ["HSET", key, random.pick(FIELDS), String(random.below(9))];
    case 6:
      return ["HDEL", key, random.pick(FIELDS)];
    default:
      return ["SET", "text", "1"];
  }
}

/** Masks all positive integers in a reply, because TTLs can differ slightly between the two servers. */
function withoutTimes(reply: Buffer): string {
  return reply.toString("latin1").replaceAll(/:[1-9]\d*\r/g, ":later\r");
}

test.skipIf(missing !== null).each([2, 3] as const)(
  "redis-server 8 and Ferrite give the same replies to HGETDEL, HGETEX and HSETEX, and hold the same fields afterwards (RESP%i)",
  async (protocol) => {
    const redis = await startRedis();
    try {
      const theirs = await redis.target.open(protocol);
      const ours = await new TableTarget().open(protocol);
      for (let seed = 1; seed <= SEEDS; seed++) {
        await Promise.all([theirs.clear(), ours.clear()]);
        const random = new Prng(seed + protocol * 1_000_000);
        const words = Array.from({ length: REQUESTS }, () => next(random)).flatMap((request) => [
          request,
          ["HMGET", "h", ...FIELDS],
          ["HTTL", "h", "FIELDS", String(FIELDS.length), ...FIELDS],
          ["EXISTS", "h", "k"],
        ]);
        const requests = words.map(encodeWords);
        const expected = (await theirs.exchange(requests)).map(withoutTimes);
        const actual = (await ours.exchange(requests)).map(withoutTimes);
        const at = expected.findIndex((reply, index) => reply !== actual[index]);
        const about = `seed ${seed}: ${words.slice(Math.max(0, at - 5), at + 1).join("; ")}`;
        expect(actual[at], about).toBe(expected[at]);
      }
      await theirs.close();
    } finally {
      await redis.stop();
    }
  },
);

test.skipIf(missing !== null)(
  "redis-server 8 and Ferrite emit the same keyspace events and invalidations for HGETDEL, HGETEX and HSETEX",
  async () => {
    const redis = await startRedis();
    try {
      const ours = new Evaluator({ nowMs: () => Date.now() });
      const recorder = new RecordedKeyEvents();
      recorder.classes = CLASSES;
      ours.changes.changeListener = recorder;
      const requests = CHANGES.map((line) => encodeWords(line.split(" ")));
      const actual = requests.map((request) => {
        ours.run(request);
        return recorder.take();
      });
      const theirs = await RedisKeyEvents.open(redis.target);
      const expected = await theirs.follow(requests, CLASSES);
      await theirs.close();
      expect(actual).toEqual(expected);
    } finally {
      await redis.stop();
    }
  },
);
