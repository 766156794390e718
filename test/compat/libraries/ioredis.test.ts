/** Common uses of ioredis: transactions, pub/sub, blocking commands, scripts and auto-pipelining. */
import { Redis } from "ioredis";
import { afterAll, expect, test } from "vitest";
import { eventually } from "./eventually.ts";
import { useServers } from "./servers.ts";

const servers = useServers();
const clients: Redis[] = [];
afterAll(() => {
  for (const client of clients) client.disconnect();
});

interface Options {
  readonly enableAutoPipelining?: true;
  readonly scripts?: Record<string, { lua: string; numberOfKeys: number }>;
}

function connect(node: number, options: Options = {}): Redis {
  const client = new Redis(servers.port(node), "127.0.0.1", options);
  clients.push(client);
  return client;
}

test("ioredis runs transactions, and a transaction aborts if its watched key has changed", async () => {
  const redis = connect(0);
  const replies = await redis.multi().set("io:a", "1").incr("io:a").lpush("io:a", "x").exec();
  expect(replies?.slice(0, 2)).toEqual([
    [null, "OK"],
    [null, 2],
  ]);
  expect(replies?.[2][0]?.message).toMatch(/^WRONGTYPE/);
  await redis.watch("io:a");
  await connect(1).set("io:a", "taken");
  expect(await redis.multi().set("io:a", "mine").exec()).toBeNull();
  expect(await redis.get("io:a")).toBe("taken");
});

test("ioredis subscribers to channels and patterns receive the messages published through every node", async () => {
  const received: string[] = [];
  const subscriber = connect(2);
  subscriber.on("message", (channel, text) => received.push(`${channel}: ${text}`));
  subscriber.on("pmessage", (pattern, channel, text) =>
    received.push(`${pattern} ${channel}: ${text}`),
  );
  expect(await subscriber.subscribe("news", "other")).toBe(2);
  expect(await subscriber.psubscribe("n*")).toBe(3);
  const publishers = [0, 1, 2].map((node) => connect(node));
  for (const [at, publisher] of publishers.entries()) {
    expect(await publisher.publish("news", String(at))).toBe(2);
  }
  await eventually("six messages", () => received.length === 6);
  expect(received).toEqual([0, 1, 2].flatMap((at) => [`news: ${at}`, `n* news: ${at}`]));
  await subscriber.unsubscribe("news", "other");
  await subscriber.punsubscribe("n*");
  expect(await publishers[0].publish("news", "nobody")).toBe(0);
});

test("ioredis clients that block in BLPOP on different nodes are all served", async () => {
  const workers = [0, 1, 2].map((node) => connect(node));
  const taken = workers.map((worker) => worker.blpop("io:work", 30));
  const producer = connect(1);
  await eventually("three blocked clients", async () => {
    const counts = await Promise.all(workers.map((_, node) => connect(node).info("clients")));
    const blocked = counts.map((text) => Number(/blocked_clients:(\d+)/.exec(text)?.[1]));
    return Math.max(...blocked) === 3 || blocked.reduce((sum, one) => sum + one, 0) === 3;
  });
  expect(await producer.rpush("io:work", "a", "b", "c")).toBe(3);
  const replies = await Promise.all(taken);
  expect(new Set(replies.map((reply) => reply?.[1]))).toEqual(new Set(["a", "b", "c"]));
  // Retry, because the pops went through other nodes, and the producer's node may not have applied them yet.
  await eventually("an empty list", async () => (await producer.llen("io:work")) === 0);
});

test("ioredis runs a custom script command on every node", async () => {
  const script = "return {KEYS[1], redis.call('INCRBY', KEYS[1], ARGV[1])}";
  for (const node of [0, 1, 2]) {
    const redis = connect(node, { scripts: { addTo: { lua: script, numberOfKeys: 1 } } });
    const scripted = redis as unknown as {
      addTo(key: string, by: number): Promise<[string, number]>;
    };
    expect(await scripted.addTo("io:sum", 5)).toEqual(["io:sum", (node + 1) * 5]);
  }
});

test("ioredis works with auto-pipelining", async () => {
  const redis = connect(0, { enableAutoPipelining: true });
  const keys = Array.from({ length: 500 }, (_, at) => `io:auto:${at}`);
  await Promise.all(keys.map((key) => redis.set(key, key)));
  expect(await Promise.all(keys.map((key) => redis.get(key)))).toEqual(keys);
});
