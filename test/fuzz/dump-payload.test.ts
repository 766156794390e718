/**
 * Tests RESTORE with mutated DUMP payloads whose checksum was recomputed. RESTORE must either accept a payload, or refuse it and
 * leave the key unchanged. It must never throw, and must allocate memory according to the payload's real size, not the lengths that
 * the payload declares.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { payloadFooter } from "@ferrite/node/rdb";
import { Evaluator } from "../../packages/node/test/engine/commands/evaluator.ts";
import { readReply } from "../../packages/node/test/engine/commands/reply-tree.ts";
import { missingRedis, startRedis, type RedisServer } from "../compat/redis-server.ts";
import { encodeWords } from "../compat/requests.ts";
import { announceSeed, roundName, roundRandom, rounds } from "./fuzz-seed.ts";
import { damageFile } from "./mutate.ts";
import { threadMs } from "./thread-time.ts";

const ROUNDS = rounds(2000);
const FOOTER_BYTES = 10;
const RESTORE_MS_MAX = 1000;
/**
 * The maximum number of bytes that RESTORE may allocate per payload byte. The ratio is highest for one-byte elements with maximal
 * LZF compression, because each element needs its own tree entry. GROWTH_SLACK_BYTES is added because the allocator may reserve a
 * new slab for each block size.
 */
const GROWTH_MAX = 200;
const GROWTH_SLACK_BYTES = 1024 * 1024;

/**
 * Commands that create the values to dump. The values cover both the packed encodings of small values and the encodings of large
 * values.
 */
const VALUES: readonly (readonly string[])[] = [
  ["SET", "string", "compresses well ".repeat(20)],
  ["RPUSH", "list", "one", "2", "-70000", "x".repeat(100)],
  ["SADD", "numbers", "1", "-70000", "5000000000"],
  ["SADD", "set", "a", "b", "3"],
  ["ZADD", "sorted", "1.5", "a", "-inf", "b", "3", "c"],
  ["ZADD", "sorted:large", "1", "x".repeat(70), "2", "b"],
  ["HSET", "hash", "field", "value", "n", "1"],
  ["HSET", "hash:large", "field", "x".repeat(70), "n", "1"],
  ["XADD", "stream", "1-1", "a", "b"],
  ["XADD", "stream", "1-2", "a", "c"],
  ["XADD", "stream", "2-1", "d", "e", "f", "4"],
  ["XGROUP", "CREATE", "stream", "group", "0"],
  ["XREADGROUP", "GROUP", "group", "consumer", "COUNT", "2", "STREAMS", "stream", ">"],
  ["XDEL", "stream", "1-2"],
];

const missing = missingRedis();

describe.skipIf(missing !== null)("Mutated DUMP payloads", () => {
  const ours = new Evaluator({ nowMs: () => 1_700_000_000_000 });
  const payloads: Buffer[] = [];
  let redis: RedisServer;

  const ask = (...words: (string | Buffer)[]): string =>
    ours.run(encodeWords(words)).toString("latin1");

  beforeAll(async () => {
    announceSeed("dumped values");
    redis = await startRedis();
    const theirs = await redis.target.open(2);
    await theirs.exchange(VALUES.map(encodeWords));
    VALUES.forEach((words) => ask(...words));
    const dumps = [
      ...new Set(VALUES.filter(([name]) => !/^XGR|^XRE/u.test(name)).map(([, key]) => key)),
    ];
    const requests = dumps.map((key) => encodeWords(["DUMP", key]));
    const replies = [
      ...(await theirs.exchange(requests)),
      ...requests.map((each) => ours.run(each)),
    ];
    for (const reply of replies) {
      const read = readReply(reply);
      if (read?.node.kind === "bulk") payloads.push(Buffer.from(read.node.text ?? "", "latin1"));
    }
    await theirs.close();
  });
  afterAll(() => redis.stop());

  test("are restored, or refused without changing the key", () => {
    let restored = 0;
    for (let round = 0; round < ROUNDS; round++) {
      const random = roundRandom(round);
      const intact = random.pick(payloads);
      const value = damageFile(intact.subarray(0, -FOOTER_BYTES), random);
      ours.clear();
      ask("SADD", "key", "old", "values");
      const before = ours.keyspace.usedBytes;
      const began = threadMs();
      const payload = Buffer.concat([value, payloadFooter(value)]);
      const reply = ask("RESTORE", "key", "0", payload, "REPLACE");
      expect(threadMs() - began, roundName(round)).toBeLessThan(RESTORE_MS_MAX);
      const grown = ours.keyspace.usedBytes - before;
      expect(grown, roundName(round)).toBeLessThan(value.length * GROWTH_MAX + GROWTH_SLACK_BYTES);
      if (reply === "+OK\r\n") restored++;
      else {
        expect(reply, roundName(round)).toMatch(/^-ERR (Bad data format|DUMP payload)/u);
        expect(ask("SMISMEMBER", "key", "old", "values"), roundName(round)).toBe(
          "*2\r\n:1\r\n:1\r\n",
        );
      }
      ours.keyspace.checkInvariants();
    }
    // Both cases must occur: corruption that is detected, and corruption that only changes a value.
    expect(restored).toBeGreaterThan(ROUNDS / 100);
    expect(restored).toBeLessThan(ROUNDS);
  });
});
