/** INCREX, XNACK and AGGREGATE COUNT, compared with redis-server on random requests. */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { scaled } from "../depth.ts";
import { Prng } from "./prng.ts";
import { missingRedis, startRedis, type RedisServer } from "./redis-server.ts";
import { encodeWords } from "./requests.ts";
import { TableTarget } from "./table-target.ts";

const random = new Prng(88);
const times = <T>(count: number, make: () => T): T[] => Array.from({ length: count }, make);
const EDGES = ["9223372036854775807", "-9223372036854775808", "1.5", "0.1", "1e4932", "-1e4932"];
const number = (): string =>
  random.oneIn(4) ? random.pick([...EDGES, "inf", "-inf", "x"]) : String(random.below(21) - 10);

function counterRequests(): string[][] {
  const option = (): string[] =>
    random.pick([
      ["BYINT", number()],
      ["BYFLOAT", number()],
      ["LBOUND", number()],
      ["UBOUND", number()],
      ["SATURATE"],
      ["saturate"],
      ["ENX"],
      ["PERSIST"],
      ["EXAT", random.pick(["4102444800", "4102444801", "1", "0", "x"])],
      ["BYINT"],
    ]);
  const change = random.pick([
    ["SET", "n", number()],
    ["DEL", "n"],
    ["LPUSH", "n", "1"],
  ]);
  return [
    ...(random.oneIn(3) ? [change] : []),
    ["INCREX", "n", ...times(random.below(5), option).flat()],
    ["MGET", "n"],
    ["EXPIRETIME", "n"],
  ];
}

function combinationRequests(): string[][] {
  const key = (): string => random.pick(["a", "b", "c", "set"]);
  const keys = times(1 + random.below(3), key);
  const weights = random.oneIn(2)
    ? ["WEIGHTS", ...keys.map(() => random.pick(["2", "-1", "inf", "-inf"]))]
    : [];
  const options = [
    String(keys.length),
    ...keys,
    ...weights,
    "AGGREGATE",
    random.pick(["COUNT", "count", "MAX"]),
  ];
  return [
    ["ZADD", random.pick(["a", "b"]), String(1 + random.below(9)), String(random.below(9))],
    ["SADD", "set", String(random.below(4))],
    [random.pick(["ZUNION", "ZINTER"]), ...options, "WITHSCORES"],
    [random.pick(["ZUNIONSTORE", "ZINTERSTORE"]), "stored", ...options],
    ["ZRANGE", "stored", "0", "-1", "WITHSCORES"],
  ];
}

const id = (): string => `${1 + random.below(12)}-0`;
/** Only entries that XNACK has released are idle for this long, so the replies do not depend on the clock. */
const HOUR_MS = "3600000";
const NEW_STREAM = [
  ["DEL", "s"],
  ...times(10, () => 0).map((_, at) => ["XADD", "s", `${at + 1}-0`, "n", "1"]),
  ["XGROUP", "CREATE", "s", "g", "0"],
];

function streamRequests(): string[][] {
  const consumer = random.pick(["first", "second"]);
  const ids = times(1 + random.below(3), id);
  const mode = random.pick(["SILENT", "FAIL", "FAIL", "FATAL"]);
  const option = random.pick([
    [],
    [],
    ["FORCE"],
    ["RETRYCOUNT", number()],
    ["IDS"],
    ["IDS", number()],
  ]);
  const release = ["XNACK", "s", "g", mode, "IDS", String(ids.length), ...ids, ...option];
  const request = random.pick([
    release,
    release,
    ["XREADGROUP", "GROUP", "g", consumer, "COUNT", "2", "STREAMS", "s", random.pick([">", "0"])],
    ["XREADGROUP", "GROUP", "g", consumer, "COUNT", "2", "CLAIM", HOUR_MS, "STREAMS", "s", ">"],
    ["XCLAIM", "s", "g", consumer, HOUR_MS, ...ids],
    ["XAUTOCLAIM", "s", "g", consumer, HOUR_MS, id(), "COUNT", "2"],
    ["XACK", "s", "g", id()],
    ["XDEL", "s", id()],
    ["XGROUP", "DELCONSUMER", "s", "g", consumer],
  ]);
  return [
    ...(random.oneIn(30) ? NEW_STREAM : []),
    request,
    ["XPENDING", "s", "g"],
    ["XINFO", "STREAM", "s", "FULL"],
    ["XPENDING", "s", "g", "IDLE", HOUR_MS, "-", "+", "20"],
  ];
}

/** Masks timestamps and the idle times of entries released by XNACK, which count from 1970 and so depend on the clock. */
const withoutTimes = (reply: Buffer): string =>
  reply.toString("latin1").replaceAll(/:\d{13}\r/g, ":time\r");

describe.skipIf(missingRedis() !== null)("redis-server and Ferrite", () => {
  let redis: RedisServer;
  beforeAll(async () => {
    redis = await startRedis();
  });
  afterAll(() => redis.stop());

  test.each([
    ["INCREX", counterRequests, 2],
    ["INCREX", counterRequests, 3],
    ["AGGREGATE COUNT", combinationRequests, 2],
    ["XNACK", streamRequests, 2],
  ] as const)("give the same replies to %s (case %#)", async (_name, make, protocol) => {
    const words = [["FLUSHALL"], ...NEW_STREAM, ...times(scaled(3000), make).flat()];
    const theirs = await redis.target.open(protocol);
    const ours = await new TableTarget().open(protocol);
    const expected = (await theirs.exchange(words.map(encodeWords))).map(withoutTimes);
    const actual = (await ours.exchange(words.map(encodeWords))).map(withoutTimes);
    await theirs.close();
    const at = expected.findIndex((reply, index) => reply !== actual[index]);
    const history = words.slice(Math.max(0, at - 6), at + 1).map((each) => each.join(" "));
    expect(actual[at], history.join("; ")).toBe(expected[at]);
  });

  test("restore each other's DUMP of a stream, and keep the order of the entries that XNACK has released", async () => {
    const [theirs, ours] = [await redis.target.open(2), await new TableTarget().open(2)];
    const claim = ["XREADGROUP", "GROUP", "g", "c", "CLAIM", HOUR_MS, "STREAMS", "s", ">"];
    for (const [from, to] of [
      [theirs, ours],
      [ours, theirs],
    ]) {
      const replies = await from.exchange(
        [
          ...NEW_STREAM,
          ["XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", ">"],
          ["XNACK", "s", "g", "FATAL", "IDS", "1", "7-0"],
          ["XNACK", "s", "g", "SILENT", "IDS", "2", "9-0", "2-0"],
          ["DUMP", "s"],
          claim,
        ].map(encodeWords),
      );
      const payload = replies
        .at(-2)!
        .toString("latin1")
        .replace(/^\$\d+\r\n/, "")
        .slice(0, -2);
      const [restored, claimed] = await to.exchange(
        [["RESTORE", "s", "0", payload, "REPLACE"], claim].map(encodeWords),
      );
      expect(restored.toString()).toBe("+OK\r\n");
      expect(claimed.toString().match(/\d-0/g)).toEqual(["7-0", "9-0", "2-0"]);
      expect(withoutTimes(claimed)).toBe(withoutTimes(replies.at(-1)!));
    }
    await theirs.close();
  });
});
