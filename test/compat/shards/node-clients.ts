/** ioredis and node-redis in cluster mode: see clients.test.ts. */
import { once } from "node:events";
import { Cluster } from "ioredis";
import { createCluster } from "redis";
import { expect } from "vitest";

/** The default of one second is too short for a busy test machine. */
export const TIMEOUT_MS = 15_000;
const INCREMENT = "return redis.call('INCR', KEYS[1])";

function keysOf(prefix: string): string[] {
  return Array.from({ length: 40 }, (_, index) => `${prefix}:${index}`);
}

function libraryOf(name: string): string {
  return `#!lua name=${name}\nredis.register_function('${name}_get', function(keys) return redis.call('GET', keys[1]) end)`;
}

export async function runIoredis(port: number, password: string): Promise<void> {
  const open = (): Cluster =>
    new Cluster([{ host: "127.0.0.1", port }], {
      redisOptions: { password },
      slotsRefreshTimeout: TIMEOUT_MS,
      shardedSubscribers: true,
    });
  const [client, subscriber] = [open(), open()];
  const errors: unknown[] = [];
  for (const each of [client, subscriber]) each.on("error", (error) => errors.push(error));
  const keys = keysOf("io");
  try {
    await Promise.all(keys.map((key) => client.set(key, 0)));
    await client.mset("{io}a", 1, "{io}b", 2);
    expect(await client.mget("{io}a", "{io}b")).toEqual(["1", "2"]);
    const scanned = client.nodes("master").map((node) => node.scanStream({ match: "io:*" }));
    const found = await Promise.all(scanned.map((stream) => stream.toArray()));
    expect((found.flat(2) as string[]).toSorted()).toEqual(keys.toSorted());
    await client.function("LOAD", libraryOf("io"));
    for (const key of keys) expect(await client.fcall("io_get", 1, key)).toBe("0");

    await subscriber.subscribe("io");
    for (const node of client.nodes("master")) {
      const [received] = await Promise.all([
        once(subscriber, "message"),
        node.publish("io", "all"),
      ]);
      expect(received).toEqual(["io", "all"]);
    }
    await subscriber.ssubscribe("io");
    const [received] = await Promise.all([
      once(subscriber, "smessage"),
      client.spublish("io", "one"),
    ]);
    expect(received.slice(0, 2)).toEqual(["io", "one"]);

    for (let count = 0; (await client.exists("stop")) === 0; count += 4) {
      const run = async (key: string): Promise<unknown[]> => [
        await client.incr(key),
        await client.eval(INCREMENT, 1, key),
        ...(await client.multi().incr(key).get(key).exec())!.flat(),
        ...(await client.pipeline().incr(key).get(key).exec())!.flat(),
      ];
      const [third, fourth] = [count + 3, count + 4].map((n) => [null, n, null, String(n)]);
      for (const replies of await Promise.all(keys.map(run))) {
        expect(replies).toEqual([count + 1, count + 2, ...third, ...fourth]);
      }
      await client.hincrby("rounds", "ioredis", 1);
    }
    expect(errors).toEqual([]);
  } finally {
    client.disconnect();
    subscriber.disconnect();
  }
}

export async function runNodeRedis(port: number, password: string): Promise<void> {
  const client = createCluster({
    rootNodes: [{ url: `redis://127.0.0.1:${port}` }],
    defaults: { password },
  });
  const errors: unknown[] = [];
  client.on("error", (error) => errors.push(error));
  const keys = keysOf("node");
  await client.connect();
  try {
    await Promise.all(keys.map((key) => client.set(key, 0)));
    await client.mSet({ "{node}a": "1", "{node}b": "2" });
    expect(await client.mGet(["{node}a", "{node}b"])).toEqual(["1", "2"]);
    const masters = await Promise.all(client.masters.map((master) => client.nodeClient(master)));
    const found: string[] = [];
    for (const master of masters) {
      for await (const some of master.scanIterator({ MATCH: "node:*" })) found.push(...some);
    }
    expect(found.toSorted()).toEqual(keys.toSorted());
    await masters[1].functionLoad(libraryOf("node"));
    for (const key of keys) expect(await client.fCall("node_get", { keys: [key] })).toBe("0");
    // The transactions and pipelines of node-redis do not follow MOVED.
    expect(await client.multi().incr("{node}a").incr("{node}b").exec()).toEqual([2, 3]);
    expect(await client.multi().incr("{node}a").incr("{node}b").execAsPipeline()).toEqual([3, 4]);

    const received: string[] = [];
    await client.subscribe("node", (message) => void received.push(message));
    for (const master of masters) await master.publish("node", "all");
    await expect.poll(() => received).toEqual(masters.map(() => "all"));
    await client.sSubscribe("node", (message) => void received.push(message));

    for (let count = 0; (await client.exists("stop")) === 0; count += 2) {
      const run = async (key: string): Promise<unknown[]> => [
        await client.incr(key),
        await client.eval(INCREMENT, { keys: [key] }),
      ];
      for (const replies of await Promise.all(keys.map(run))) {
        expect(replies).toEqual([count + 1, count + 2]);
      }
      await client.hIncrBy("rounds", "node-redis", 1);
    }
    // The channel's slot has moved, and the client has subscribed again by itself.
    await expect.poll(() => client.sPublish("node", "one")).toBe(1);
    await expect.poll(() => received.at(-1)).toBe("one");
    expect(errors).toEqual([]);
  } finally {
    client.destroy();
  }
}
