/**
 * Checks that redis-server restores Ferrite's DUMP payloads and vice versa, and that each restored key has the original value. The
 * keys come from random requests, and from collections that are too large for the compact encodings.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { scaled } from "../depth.ts";
import {
  printReply,
  readReply,
  type ReplyNode,
} from "../../packages/node/test/engine/commands/reply-tree.ts";
import { CommandGenerator, type Profile } from "./command-generator.ts";
import { Prng } from "./prng.ts";
import { missingRedis, startRedis, type RedisServer } from "./redis-server.ts";
import { encodeWords } from "./requests.ts";
import { TableTarget } from "./table-target.ts";
import type { Session } from "./target.ts";

const SEED = Number(process.env["COMPAT_FIRST_SEED"] ?? 20_261_223);
const ROUNDS = Number(process.env["COMPAT_SEEDS"] ?? scaled(20));
const REQUESTS = 60;
const PROFILES: readonly Profile[] = ["sets", "sortedSets", "hashes", "streams", "mixed"];

/** The commands that read an entire value, by type. */
const READING: Readonly<Record<string, (key: string) => readonly (readonly string[])[]>> = {
  string: (key) => [["GET", key]],
  list: (key) => [["LRANGE", key, "0", "-1"]],
  set: (key) => [["SMEMBERS", key]],
  zset: (key) => [["ZRANGE", key, "0", "-1", "WITHSCORES"]],
  hash: (key) => [["HGETALL", key]],
  stream: (key) => [
    ["XRANGE", key, "-", "+"],
    ["XINFO", "STREAM", key, "FULL", "COUNT", "0"],
  ],
};

const LARGE: readonly (readonly string[])[] = [
  ["RPUSH", "large:list", ...numbers(3000).map((n) => `element ${n}`), "x".repeat(20_000)],
  ["SADD", "large:set", ...numbers(1000).map((n) => `member ${n}`)],
  ["SADD", "large:numbers", ...numbers(1000), "-9223372036854775808", "9223372036854775807"],
  ["SADD", "small:numbers", "1", "-70000", "5000000000"],
  [
    "ZADD",
    "large:zset",
    "-inf",
    "low",
    "inf",
    "high",
    ...numbers(500).flatMap((n) => [`${n}.5`, n]),
  ],
  ["HSET", "large:hash", ...numbers(500).flatMap((n) => [`field ${n}`, n.repeat(20)])],
  ["SET", "large:string", "compresses well ".repeat(2000)],
  ...numbers(250).map((n) => [
    "XADD",
    "large:stream",
    `${n}-1`,
    "n",
    n,
    ...(n === "7" ? ["o", "x"] : []),
  ]),
  ["XGROUP", "CREATE", "large:stream", "group", "0"],
  ["XREADGROUP", "GROUP", "group", "first", "COUNT", "20", "STREAMS", "large:stream", ">"],
  ["XREADGROUP", "GROUP", "group", "second", "COUNT", "20", "STREAMS", "large:stream", ">"],
  ["XACK", "large:stream", "group", "3-1", "30-1"],
  ["XDEL", "large:stream", "5-1", "249-1"],
];

const missing = missingRedis();

describe.skipIf(missing !== null)("A DUMP payload", () => {
  let redis: RedisServer;
  let ours: Session;
  let theirs: Session;

  beforeAll(async () => {
    redis = await startRedis();
    theirs = await redis.target.open(2);
    ours = await new TableTarget().open(2);
  });
  afterAll(async () => {
    await theirs.close();
    await redis.stop();
  });

  test.each(PROFILES)(
    "from Ferrite is restored by redis-server, and vice versa: %s",
    async (profile) => {
      for (let seed = SEED; seed < SEED + ROUNDS; seed++) {
        const generator = new CommandGenerator(new Prng(seed), profile);
        const requests = Array.from({ length: REQUESTS }, () => generator.next());
        await compare(requests, `seed ${seed}`);
      }
    },
  );

  test("keeps the expiry times of hash fields", async () => {
    const soon = String(Date.now() + 500_000);
    const [payload] = await ask(ours, [
      ["HSET", "h", "a", "1", "b", "2", "c", "3"],
      ["HPEXPIREAT", "h", soon, "FIELDS", "1", "a"],
      ["HEXPIREAT", "h", "9999999999", "FIELDS", "1", "c"],
      ["DUMP", "h"],
    ]).then((replies) => replies.slice(-1));
    const text = payload.kind === "bulk" ? (payload.text ?? "") : "";
    const replies = await ask(ours, [
      ["RESTORE", "h2", "0", text],
      ["HPEXPIRETIME", "h2", "FIELDS", "3", "a", "b", "c"],
    ]);
    expect(replies.map(printReply)).toEqual([
      "+OK\r\n",
      `*3\r\n:${soon}\r\n:-1\r\n:9999999999000\r\n`,
    ]);
  });

  test("from Ferrite is restored by redis-server, and vice versa: large collections", () =>
    compare(LARGE, "large"));

  /** Runs the requests on one server and restores each resulting key on the other, in both directions. */
  async function compare(requests: readonly (readonly string[])[], what: string): Promise<void> {
    for (const [from, to] of [
      [ours, theirs],
      [theirs, ours],
    ] as const) {
      await Promise.all([from.clear(), to.clear()]);
      await ask(from, requests);
      for (const key of await keysOf(from)) {
        const [payload] = await ask(from, [["DUMP", key]]);
        if (payload.kind !== "bulk" || payload.text === null) continue;
        const [restored] = await ask(to, [["RESTORE", key, "0", payload.text]]);
        const where = `${what}, ${JSON.stringify(key)}, ${from === ours ? "to" : "from"} redis`;
        expect(printReply(restored), where).toBe("+OK\r\n");
        expect(await read(to, key), where).toEqual(await read(from, key));
      }
    }
  }
});

async function ask(
  session: Session,
  requests: readonly (readonly string[])[],
): Promise<readonly ReplyNode[]> {
  const replies = await session.exchange(requests.map(encodeWords));
  return replies.map((reply) => readReply(reply)!.node);
}

async function keysOf(session: Session): Promise<readonly string[]> {
  const [keys] = await ask(session, [["KEYS", "*"]]);
  return textsOf(keys);
}

async function read(session: Session, key: string): Promise<unknown> {
  const [type] = await ask(session, [["TYPE", key]]);
  const name = type.kind === "line" ? type.text : "";
  const replies = await ask(session, READING[name](key));
  if (name === "stream") return [printReply(replies[0]), streamFacts(replies[1])];
  const texts = replies.flatMap(textsOf);
  if (name === "set") return texts.toSorted();
  return name === "hash" ? pairsOf(texts).toSorted() : texts;
}

/**
 * Returns the comparable parts of an XINFO STREAM reply. It omits the radix tree fields, which depend on the storage layout, and
 * the consumers' `active-time`, which the older DUMP format lacks.
 */
function streamFacts(reply: ReplyNode): readonly string[] {
  const items = reply.kind === "aggregate" ? (reply.items ?? []) : [];
  return items
    .map((item) => printReply(item).replaceAll(/\nactive-time\r\n:-?\d+/gu, "\nactive-time"))
    .filter((_, index, all) => !/radix-tree/u.test(all[index - (index % 2)]));
}

function textsOf(reply: ReplyNode): string[] {
  const items = reply.kind === "aggregate" ? (reply.items ?? []) : [reply];
  return items.map((item) => (item.kind === "bulk" ? (item.text ?? "") : printReply(item)));
}

function pairsOf(texts: readonly string[]): string[] {
  return texts.flatMap((text, index) => (index % 2 === 0 ? [`${text}\0${texts[index + 1]}`] : []));
}

function numbers(count: number): string[] {
  return Array.from({ length: count }, (_, number) => String(number + 1));
}
