/** Common uses of node-redis: transactions, pub/sub, consumer groups and client-side caching. */
import { BasicClientSideCache, createClient, WatchError, type RedisClientType } from "redis";
import { afterAll, expect, test } from "vitest";
import { eventually } from "./eventually.ts";
import { useServers } from "./servers.ts";

const servers = useServers();
const clients: { destroy(): void }[] = [];
afterAll(() => {
  for (const client of clients) client.destroy();
});

async function connect(node: number): Promise<RedisClientType> {
  const client: RedisClientType = createClient({
    socket: { port: servers.port(node), host: "127.0.0.1" },
  });
  clients.push(client);
  await client.connect();
  return client;
}

test("node-redis runs transactions, and a transaction aborts if its watched key has changed", async () => {
  const [one, other] = [await connect(0), await connect(1)];
  expect(await one.multi().set("nr:a", "1").incr("nr:a").get("nr:a").exec()).toEqual([
    "OK",
    2,
    "2",
  ]);
  await one.watch("nr:a");
  await other.set("nr:a", "taken");
  await expect(one.multi().set("nr:a", "mine").exec()).rejects.toBeInstanceOf(WatchError);
  expect(await one.get("nr:a")).toBe("taken");
});

test("node-redis receives messages for channel, pattern and shard channel subscriptions", async () => {
  const subscriber = await connect(2);
  const publisher = await connect(0);
  const received: string[] = [];
  await subscriber.subscribe("nr:news", (text, channel) => received.push(`${channel} ${text}`));
  await subscriber.pSubscribe("nr:n?ws", (text) => received.push(`pattern ${text}`));
  await subscriber.sSubscribe("nr:shard", (text) => received.push(`shard ${text}`));
  expect(await publisher.publish("nr:news", "hello")).toBe(2);
  expect(await publisher.sPublish("nr:shard", "part")).toBe(1);
  await eventually("three messages", () => received.length === 3);
  expect(received).toEqual(["nr:news hello", "pattern hello", "shard part"]);
});

test("node-redis's client-side cache is invalidated by a write through another node", async () => {
  const cache = new BasicClientSideCache({ maxEntries: 100 });
  const reader = createClient({
    RESP: 3,
    clientSideCache: cache,
    socket: { port: servers.port(1), host: "127.0.0.1" },
  });
  clients.push(reader);
  await reader.connect();
  const writer = await connect(0);
  await writer.set("nr:cached", "old");
  await eventually(
    "the first value at the reader",
    async () => (await reader.get("nr:cached")) === "old",
  );
  const hits = cache.stats().hitCount;
  expect(await reader.get("nr:cached")).toBe("old");
  expect(cache.stats().hitCount).toBe(hits + 1);
  await writer.set("nr:cached", "new");
  await eventually("the invalidation", async () => (await reader.get("nr:cached")) === "new");
});

test("a node-redis consumer that blocks in XREADGROUP receives an entry added through another node", async () => {
  const [reader, writer] = [await connect(1), await connect(2)];
  await writer.xGroupCreate("nr:log", "group", "$", { MKSTREAM: true });
  const waiting = reader.xReadGroup("group", "me", { key: "nr:log", id: ">" }, { BLOCK: 20_000 });
  const id = await writer.xAdd("nr:log", "*", { event: "made" });
  const reply = await waiting;
  expect(JSON.stringify(reply)).toContain(id);
  expect(await reader.xAck("nr:log", "group", id)).toBe(1);
});
