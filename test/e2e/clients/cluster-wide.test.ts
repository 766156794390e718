/** Tests subscriber counts, detection of lost pub/sub messages, and the CLIENT commands across real nodes and shards. */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { pause, TestCluster, until } from "../harness/cluster.ts";
import type { RespClient, RespValue } from "../harness/resp-client.ts";
import { ShardedCluster } from "../harness/sharded-cluster.ts";

const PUBLISH = "return redis.call('PUBLISH', 'room:' .. ARGV[1], 'm')";
const MESSAGES_MAX = 100;
const PUBSUB = "return redis.call('PUBSUB', unpack(ARGV))";

async function clientAfter(at: TestCluster, node: number, ...words: string[]): Promise<RespClient> {
  const client = await at.client(node);
  await client.call(...words);
  return client;
}

/** Publishes to a room's channel from a Lua script, and returns the number of subscribers that PUBLISH reports. */
async function publish(at: TestCluster, node: number, room: string): Promise<RespValue> {
  return await at.call(node, "EVAL", PUBLISH, "0", room);
}

async function transact(client: RespClient, ...commands: string[][]): Promise<RespValue> {
  return (await Promise.all(client.pipeline([["MULTI"], ...commands, ["EXEC"]]))).at(-1)!;
}

/** Redirects the invalidations of `reader` to `target`, and returns the target's ID. */
async function redirect(reader: RespClient, target: RespClient): Promise<string> {
  const id = `${(await target.call("CLIENT", "ID")) as number}`;
  await target.call("SUBSCRIBE", "__redis__:invalidate");
  expect(await reader.call("CLIENT", "TRACKING", "ON", "REDIRECT", id)).toBe("OK");
  return id;
}

/** Counts the messages that the subscriber gets from now on. */
function listen(subscriber: RespClient): { count: number } {
  const received = { count: 0 };
  for (let message = 0; message < MESSAGES_MAX; message++) {
    void subscriber.next().then(
      () => received.count++,
      () => expect(subscriber.isOpen).toBe(false),
    );
  }
  return received;
}

describe("In a cluster of three nodes", () => {
  let cluster: TestCluster;
  beforeAll(async () => {
    cluster = await TestCluster.start();
    await cluster.newestLevel();
  });
  afterAll(() => cluster.close());

  it("PUBLISH in scripts and transactions counts a subscriber on any node as soon as its SUBSCRIBE is confirmed", async () => {
    const publisher = await cluster.client(0);
    for (let round = 0; round < 20; round++) {
      const channel = `room:${round}`;
      const subscriber = await clientAfter(cluster, round % 3, "SUBSCRIBE", channel);
      const received = listen(subscriber);
      expect(await publisher.call("EVAL", PUBLISH, "0", String(round))).toBe(1);
      const message = ["PUBLISH", channel, "m"];
      expect(await transact(publisher, message)).toEqual([1]);
      expect(await transact(publisher, ["SET", "k", "1"], message)).toEqual(["OK", 1]);
      await until("three messages", () => received.count === 3);
      subscriber.close();
    }
    publisher.close();
    await until("no subscribers", async () => (await publish(cluster, 1, "19")) === 0);
  });

  it("PUBSUB in scripts and transactions reports the subscriptions of all nodes", async () => {
    const subscribers = [
      await clientAfter(cluster, 1, "SUBSCRIBE", "b"),
      await clientAfter(cluster, 2, "SUBSCRIBE", "b"),
      await clientAfter(cluster, 2, "SUBSCRIBE", "a"),
      await clientAfter(cluster, 1, "PSUBSCRIBE", "x*"),
      await clientAfter(cluster, 2, "PSUBSCRIBE", "x*"),
      await clientAfter(cluster, 2, "SSUBSCRIBE", "s"),
    ];
    const client = await cluster.client(0);
    for (const [words, expected] of [
      [
        ["CHANNELS", "?"],
        ["a", "b"],
      ],
      [
        ["NUMSUB", "b", "none"],
        ["b", 2, "none", 0],
      ],
      [["NUMPAT"], 1],
      [["SHARDCHANNELS"], ["s"]],
      [
        ["SHARDNUMSUB", "s"],
        ["s", 1],
      ],
    ] as const) {
      expect(await client.call("EVAL", PUBSUB, "0", ...words)).toEqual(expected);
      expect(await client.call("EVAL_RO", PUBSUB, "0", ...words)).toEqual(expected);
      expect(await transact(client, ["PUBSUB", ...words])).toEqual([expected]);
    }
    await subscribers[0].call("UNSUBSCRIBE", "b");
    expect(await client.call("EVAL", PUBSUB, "0", "NUMSUB", "b")).toEqual(["b", 1]);
    for (const each of [client, ...subscribers]) each.close();
  });

  it("the writes of a function that changes a variable of its library are rolled back", async () => {
    const body = "n = n + 1 redis.call('SET', 'undone', n)";
    const code = `#!lua name=l\nlocal n = 0 redis.register_function('f', function() ${body} end)`;
    await cluster.call(0, "FUNCTION", "LOAD", code);
    expect(await cluster.call(1, "FCALL", "f", "0")).toMatchObject({
      text: expect.stringContaining("the function changed a variable") as unknown,
    });
    expect(await cluster.call(2, "EXISTS", "undone")).toBe(0);
  });

  it("CLIENT KILL closes and counts the matching connections of all nodes", async () => {
    await cluster.call(0, "ACL", "SETUSER", "shop", "on", "nopass", "+@all");
    const shops = await Promise.all(
      [0, 1, 2].map((n) => clientAfter(cluster, n, "AUTH", "shop", "x")),
    );
    const other = await cluster.client(1);
    expect(await cluster.call(0, "CLIENT", "KILL", "USER", "shop")).toBe(3);
    await until("they are closed", () => shops.every(({ isOpen }) => !isOpen));
    const id = (await other.call("CLIENT", "ID")) as number;
    expect(await cluster.call(2, "CLIENT", "KILL", "ID", String(id))).toBe(1);
    await until("it is closed", () => !other.isOpen);
  });

  it("CLIENT PAUSE delays writes on all nodes until any node receives CLIENT UNPAUSE", async () => {
    expect(await cluster.call(0, "CLIENT", "PAUSE", "60000", "WRITE")).toBe("OK");
    const writes = [0, 1, 2].map((node) => cluster.call(node, "INCR", "paused"));
    for (const node of [0, 1, 2]) {
      await until("the write waits", async () => {
        return (await cluster.info(node, "clients")).get("blocked_clients") === "1";
      });
    }
    expect(await cluster.call(1, "GET", "paused")).toBeNull();
    expect(await cluster.call(2, "CLIENT", "UNPAUSE")).toBe("OK");
    expect(new Set(await Promise.all(writes))).toEqual(new Set([1, 2, 3]));
  });

  it("a redirect's target gets the invalidations of another node, and is closed when that node is killed", async () => {
    const [reader, target] = [await cluster.client(0), await cluster.client(1)];
    await redirect(reader, target);
    const readerId = (await reader.call("CLIENT", "ID")) as number;
    await reader.call("GET", "cached");
    const message = target.next();
    await cluster.call(2, "SET", "cached", "1");
    expect(await message).toEqual(["message", "__redis__:invalidate", ["cached"]]);
    await cluster.end(0, "SIGKILL");
    await until("the target is closed", () => !target.isOpen);
    cluster.spawn(0);
    await cluster.ready(0);
    expect(await cluster.call(0, "CLIENT", "ID")).toBeGreaterThan(readerId);
  });

  it("a subscriber gets the keymiss event of a read at another node once", async () => {
    await cluster.call(0, "CONFIG", "SET", "notify-keyspace-events", "Em");
    const subscriber = await clientAfter(cluster, 1, "SUBSCRIBE", "__keyevent@0__:keymiss");
    for (const node of [0, 1, 2]) {
      const message = subscriber.next();
      await cluster.call(node, "GET", `missing:${node}`);
      expect(await message).toEqual(["message", "__keyevent@0__:keymiss", `missing:${node}`]);
    }
    subscriber.close();
    await cluster.call(0, "CONFIG", "SET", "notify-keyspace-events", "");
  });

  it("a killed node's subscribers are no longer counted, and its crash and restart disconnect no other subscriber", async () => {
    const dying = await cluster.leader();
    const staying = (dying + 1) % 3;
    const subscriber = await clientAfter(cluster, staying, "SUBSCRIBE", "room:x");
    const received = listen(subscriber);
    listen(await clientAfter(cluster, dying, "SUBSCRIBE", "room:x"));
    expect(await publish(cluster, dying, "x")).toBe(2);
    await until("the message", () => received.count === 1);
    await cluster.end(dying, "SIGKILL");
    await until("one subscriber", async () => (await publish(cluster, staying, "x")) === 1);
    cluster.spawn(dying);
    await cluster.ready(dying);
    const late = await clientAfter(cluster, dying, "SUBSCRIBE", "room:x");
    listen(late);
    expect(await publish(cluster, staying, "x")).toBe(2);
    // A node disconnects its subscribers within four seconds if they may have missed messages, so wait longer than that.
    await pause(6000);
    expect([subscriber.isOpen, late.isOpen]).toEqual([true, true]);
  });
});

describe("In a sharded cluster", () => {
  let cluster: ShardedCluster;
  beforeAll(async () => {
    cluster = await ShardedCluster.start();
  });
  afterAll(() => cluster.close());

  it("CLIENT KILL and CLIENT PAUSE reach the other shards", async () => {
    const [first, second] = cluster.shards;
    const subscriber = await clientAfter(second, 0, "SUBSCRIBE", "killed");
    expect(await first.call(0, "CLIENT", "KILL", "TYPE", "pubsub")).toBe(1);
    await until("it is closed", () => !subscriber.isOpen);
    await first.call(0, "CLIENT", "PAUSE", "60000", "WRITE");
    const write = second.call(0, "SET", "{a}key", "1");
    await until("the write waits", async () => {
      return (await second.info(0, "clients")).get("blocked_clients") === "1";
    });
    await first.call(0, "CLIENT", "UNPAUSE");
    expect(await write).toBe("OK");
  });

  it("CLIENT LIST, UNBLOCK and REDIRECT reach the other shards", async () => {
    const [first, second] = cluster.shards;
    await Promise.all([first.newestLevel(), second.newestLevel()]);
    const [reader, target] = [await second.client(0), await first.client(0)];
    const id = await redirect(reader, target);
    expect(await reader.call("CLIENT", "LIST", "ID", id)).toContain(" flags=P ");
    await reader.call("GET", "{a}key");
    const message = target.next();
    await reader.call("SET", "{a}key", "2");
    expect(await message).toEqual(["message", "__redis__:invalidate", ["{a}key"]]);
    const readerId = `${(await reader.call("CLIENT", "ID")) as number}`;
    const pop = reader.call("BLPOP", "{a}jobs", "0");
    await until(
      "it is unblocked",
      async () => (await first.call(0, "CLIENT", "UNBLOCK", readerId)) === 1,
    );
    expect(await pop).toBeNull();
    for (const client of [reader, target]) client.close();
  });

  it("PUBLISH in a script counts the subscribers of another shard until their node is killed", async () => {
    const [first, second] = cluster.shards;
    const here = await clientAfter(first, 0, "SUBSCRIBE", "room:1");
    listen(here);
    const received = listen(await clientAfter(second, 0, "PSUBSCRIBE", "room:*"));
    expect(await publish(first, 0, "1")).toBe(2);
    expect(await publish(second, 0, "1")).toBe(2);
    await until("both messages", () => received.count === 2);
    expect(await first.call(0, "EVAL", PUBSUB, "0", "NUMPAT")).toBe(0);
    await second.end(0, "SIGKILL");
    // The subscriber is closed, because no node of the second shard is left to confirm that no message was missed.
    await until("the subscriber is closed", () => !here.isOpen);
    await cluster.startShard(1);
    await until("no subscribers", async () => (await publish(first, 0, "1")) === 0);
  });
});
