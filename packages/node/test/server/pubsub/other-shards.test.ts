import { beforeEach, describe, expect, it } from "vitest";
import { KeyEvent, readEventClasses } from "../../../src/engine/commands/key-event.ts";
import { MESSAGE_GRACE_TICKS, PEER_REPLY_MS_MAX } from "../../../src/server/pubsub/limits.ts";
import { relayWithoutPeers } from "../../../src/server/pubsub/peer-questions.ts";
import { FakeShards } from "../../cluster/shards/fake-shards.ts";
import { request, type RawClient } from "../redis/support/raw-client.ts";
import { startTestServer } from "../redis/support/test-server.ts";

/** With two shards, the key LOW hashes to a slot of the first shard, and HIGH to a slot of the second. */
const [LOW, HIGH] = ["{b}low", "{a}high"];
let network: FakeShards;

beforeEach(() => {
  network = new FakeShards(["a1", "b1", "b2"]);
});

async function start(name: string, clusterId = "a") {
  const shards = network.node(name);
  const config = { notifyKeyspaceEvents: readEventClasses("EA")! };
  const messages = {
    ...relayWithoutPeers(),
    nodeId: name,
    soon: (run: () => void) => void setImmediate(run),
  };
  const test = await startTestServer({ shards, config, messages });
  Object.assign(test.replica, { clusterId });
  const clientAfter = async (...words: string[]): Promise<RawClient> => {
    const client = await test.connect();
    await client.ask(...words);
    return client;
  };
  return { shards, test, clientAfter };
}

describe("In a sharded cluster", () => {
  it("PUBLISH reaches every node in order and counts all receivers", async () => {
    const [a1, b1, b2] = [await start("a1"), await start("b1"), await start("b2")];
    const listeners = await Promise.all([a1, b1, b2].map((n) => n.clientAfter("SUBSCRIBE", "c")));
    const publisher = await a1.test.connect();
    const texts = Array.from({ length: 300 }, (_, index) => String(index));
    publisher.write(texts.map((text) => request("PUBLISH", "c", text)).join(""));
    expect(await publisher.read(4 * texts.length)).toBe(":3\r\n".repeat(texts.length));
    const expected = texts.map((text) => request("message", "c", text)).join("");
    for (const listener of listeners) expect(await listener.read(expected.length)).toBe(expected);
    expect(network.callCount).toBeLessThan(texts.length / 10);
  });

  /** Starts shard a with two nodes, and a subscriber in shard b. `apply` lets a node of a apply the log's messages with these numbers. */
  async function logOfTwoNodes() {
    network = new FakeShards(["a1", "a2", "b1"]);
    const nodes = { a1: await start("a1"), a2: await start("a2") };
    const b1 = await start("b1", "b");
    const subscriber = await b1.clientAfter("SUBSCRIBE", "c");
    const apply = async (name: keyof typeof nodes, ...numbers: number[]): Promise<void> => {
      const { server } = nodes[name].test;
      for (const number of numbers) {
        const message = Buffer.from(String(number));
        server.pubsub.logged({ isShard: false, channel: Buffer.from("c"), message }, number, false);
      }
      // This reply follows those to the earlier batches.
      await nodes[name].clientAfter("PUBLISH", "other", "");
    };
    return { b1, subscriber, apply };
  }

  it("the messages of a shard's log reach another shard once and in order, from whichever node has them", async () => {
    const { b1, subscriber, apply } = await logOfTwoNodes();
    await apply("a1", 1, 2);
    // This node has received the first three in a snapshot.
    await apply("a2", 4);
    await apply("a1", 3, 4, 5);
    network.dead.add("a1");
    await apply("a2", 5, 6);
    const all = ["1", "2", "3", "4", "5", "6"]
      .map((text) => request("message", "c", text))
      .join("");
    expect(await subscriber.read(all.length)).toBe(all);
    for (let tick = 0; tick <= MESSAGE_GRACE_TICKS; tick++) b1.test.server.runMaintenance();
    expect(await subscriber.ask("PING")).toContain("pong");
  });

  it.each([[[3]], [[]]])(
    "a subscriber is closed if no node sends it the second message of another shard's log, and %j follow",
    async (later) => {
      const { b1, subscriber, apply } = await logOfTwoNodes();
      await apply("a1", 1);
      network.dead.add("b1");
      await apply("a1", 2);
      network.dead.delete("b1");
      await apply("a1", ...later);
      const closed = (): number => {
        b1.test.server.runMaintenance();
        return b1.test.server.pubsub.counters.interruptedClients;
      };
      await expect.poll(closed, { interval: 10 }).toBe(1);
      expect(await subscriber.rest()).toBe(request("message", "c", "1"));
    },
  );

  it.each([
    ["the next message", "a1"],
    ["a node of a third shard that received it", "none"],
  ])(
    "a node learns from %s that it has missed a message from another shard, and closes its subscriber",
    async (_cause, publishesAgain) => {
      network = new FakeShards(["a1", "a2", "b1", "c1"]);
      const [a1, b1] = [await start("a1"), await start("b1"), await start("a2"), await start("c1")];
      const subscriber = await b1.clientAfter("SUBSCRIBE", "c");
      network.dead.add("b1");
      const publisher = await a1.clientAfter("PUBLISH", "c", "lost");
      network.dead.delete("b1");
      if (publishesAgain === "a1") await publisher.ask("PUBLISH", "c", "next");
      else network.dead.add("a1");
      await expect
        .poll(
          () => {
            b1.test.server.runMaintenance();
            return b1.test.server.pubsub.counters.interruptedClients;
          },
          { interval: 10 },
        )
        .toBe(1);
      expect(await subscriber.rest()).toBe("");
    },
  );

  it("SPUBLISH stays in its shard", async () => {
    const client = await (await start("a1")).test.connect();
    expect(await client.ask("SPUBLISH", LOW, "x")).toBe(":0\r\n");
    expect(network.callCount).toBe(0);
  });

  it("PUBLISH does not wait for a dead node, waits only once for a stalled node, and counts the message as unconfirmed for both", async () => {
    const { test } = await start("a1");
    network.stalled.add("b2");
    const client = await test.connect();
    const first = client.ask("PUBLISH", "c", "x");
    await expect.poll(() => network.callCount).toBe(2);
    test.clock.time += PEER_REPLY_MS_MAX + 1;
    test.server.runMaintenance();
    expect(await first).toBe(":0\r\n");
    expect(await client.ask("PUBLISH", "c", "x")).toBe(":0\r\n");
    expect(test.server.pubsub.counters.unconfirmed).toBe(4);
  });

  it("moving slots to another shard ends the subscriptions to their channels and invalidates client caches", async () => {
    const { shards, clientAfter } = await start("a1");
    const subscriber = await clientAfter("SSUBSCRIBE", LOW);
    await subscriber.ask("SSUBSCRIBE", "{f}stays");
    const caching = await clientAfter("HELLO", "3");
    await caching.ask("CLIENT", "TRACKING", "ON");
    shards.update({ owned: [[0, 9000]] });
    expect(await caching.ask("PING")).toBe("+PONG\r\n");
    shards.update({ owned: [[0, 3200]] });
    expect(await subscriber.reply()).toBe(`*3\r\n$12\r\nsunsubscribe\r\n$6\r\n${LOW}\r\n:1\r\n`);
    expect(await caching.reply()).toBe(">2\r\n$10\r\ninvalidate\r\n_\r\n");
  });

  it("leftover keys in a slot that has moved to another shard cause no keyspace events", async () => {
    const { shards, test, clientAfter } = await start("a1");
    const listener = await clientAfter("SUBSCRIBE", "__keyevent@0__:expired");
    shards.update({ cleanupIndex: 5 });
    for (const key of [HIGH, LOW]) {
      test.replica.changes.changed(Buffer.from(key), 0, key.length, KeyEvent.Expired, "expired");
    }
    expect(await listener.reply()).toBe(request("message", "__keyevent@0__:expired", LOW));
  });
});
