/**
 * What DUMP answers with changed bytes, its checksum made right again: RESTORE takes it, or refuses it and leaves the key as it was.
 * Nothing else is thrown, and memory is taken for what is there, not for what is announced.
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
/** The most that LZF makes of a byte, and each one-byte element an entry of a tree; and a slab for blocks of each size. */
const GROWTH_MAX = 200;
const GROWTH_ROOM_BYTES = 1024 * 1024;

/** Small ones are packed, the others are not. */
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

describe.skipIf(missing !== null)("Dumped values with changed bytes", () => {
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

  test("are restored, or refused and nothing is lost", () => {
    let restored = 0;
    for (let round = 0; round < ROUNDS; round++) {
      const random = roundRandom(round);
      const whole = random.pick(payloads);
      const value = damageFile(whole.subarray(0, -FOOTER_BYTES), random);
      ours.clear();
      ask("SADD", "key", "old", "values");
      const before = ours.keyspace.usedBytes;
      const began = threadMs();
      const payload = Buffer.concat([value, payloadFooter(value)]);
      const reply = ask("RESTORE", "key", "0", payload, "REPLACE");
      expect(threadMs() - began, roundName(round)).toBeLessThan(RESTORE_MS_MAX);
      const grown = ours.keyspace.usedBytes - before;
      expect(grown, roundName(round)).toBeLessThan(value.length * GROWTH_MAX + GROWTH_ROOM_BYTES);
      if (reply === "+OK\r\n") restored++;
      else {
        expect(reply, roundName(round)).toMatch(/^-ERR (Bad data format|DUMP payload)/u);
        expect(ask("SMISMEMBER", "key", "old", "values"), roundName(round)).toBe(
          "*2\r\n:1\r\n:1\r\n",
        );
      }
      ours.keyspace.checkInvariants();
    }
    // Both ends are reached: damage that is noticed, and damage that only changes a value.
    expect(restored).toBeGreaterThan(ROUNDS / 100);
    expect(restored).toBeLessThan(ROUNDS);
  });
});
