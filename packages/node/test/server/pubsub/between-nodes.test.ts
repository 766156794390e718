/** Tests pub/sub across nodes. Messages travel directly from node to node, and not through the Raft log. */
import { expect, it } from "vitest";
import {
  CLIENT_ORDER_RETRY_MS,
  CLIENT_ORDERS_MAX,
} from "../../../src/server/pubsub/other-nodes.ts";
import { PEER_REPLY_MS_MAX, HELD_MS_MAX } from "../../../src/server/pubsub/limits.ts";
import { MessageBatch } from "../../../src/server/pubsub/message-batch.ts";
import { LEVEL_0_4 } from "../../../src/engine/feature-level.ts";
import { request, type RawClient } from "../redis/support/raw-client.ts";
import {
  startTestServer,
  type TestServer,
  type TestServerOptions,
} from "../redis/support/test-server.ts";
import { testTransports, type TestPubSubTransport } from "./support/test-transports.ts";

interface Node {
  readonly test: TestServer;
  readonly post: TestPubSubTransport;
  readonly client: RawClient;
}

async function startNodes(count: number, options: TestServerOptions = {}): Promise<Node[]> {
  const posts = testTransports(count);
  return await Promise.all(
    posts.map(async (post) => {
      const test = await startTestServer({ ...options, messages: post });
      return { test, post, client: await test.connect() };
    }),
  );
}

async function subscriber({ test }: Node, ...words: string[]): Promise<RawClient> {
  const client = await test.connect();
  await client.ask(...words);
  return client;
}

function message(channel: string, text: string): string {
  return `*3\r\n$7\r\nmessage\r\n$${channel.length}\r\n${channel}\r\n$${text.length}\r\n${text}\r\n`;
}

it("a message reaches the subscribers of all nodes, and the reply counts them", async () => {
  const nodes = await startNodes(3);
  const listening = [];
  for (const node of nodes) listening.push(await subscriber(node, "SUBSCRIBE", "news"));
  const byPattern = await subscriber(nodes[2], "PSUBSCRIBE", "n*");
  expect(await nodes[0].client.ask("PUBLISH", "news", "hi")).toBe(":4\r\n");
  for (const client of listening) expect(await client.reply()).toBe(message("news", "hi"));
  expect(await byPattern.reply()).toBe(
    "*4\r\n$8\r\npmessage\r\n$2\r\nn*\r\n$4\r\nnews\r\n$2\r\nhi\r\n",
  );
  expect(await nodes[1].client.ask("PUBLISH", "other", "hi")).toBe(":0\r\n");
  expect(await nodes[1].client.ask("SPUBLISH", "news", "hi")).toBe(":0\r\n");
});

it("one connection's messages arrive on every node in order, and its replies stay in order", async () => {
  const nodes = await startNodes(3);
  const listening = [];
  for (const node of nodes) listening.push(await subscriber(node, "SUBSCRIBE", "c"));
  const publisher = nodes[1].client;
  const texts = Array.from({ length: 3000 }, (_, index) => String(index));
  publisher.send(...texts.flatMap((text) => [`PUBLISH c ${text}`, `ECHO ${text}`]));
  const replies = texts.map((text) => `:3\r\n$${text.length}\r\n${text}\r\n`).join("");
  expect(await publisher.expectBytes(replies)).toBe(replies);
  const all = texts.map((text) => message("c", text)).join("");
  for (const client of listening) expect(await client.expectBytes(all)).toBe(all);
});

it("PUBLISH waits for its connection's earlier writes, but later writes do not wait for other nodes to confirm the message", async () => {
  const [one, other] = await startNodes(2);
  const listening = await subscriber(other, "SUBSCRIBE", "c");
  one.test.replica.autoCommit = false;
  one.client.send("SET k 1", "PUBLISH c x", "SET k 2", "GET k", "QUIT");
  await expect.poll(() => one.test.replica.pending.length).toBe(2);
  expect(listening.receivedBytes).toBe(0);
  other.post.isPaused = true;
  one.test.replica.commit();
  expect(one.test.replica.index).toBe(12);
  other.post.apply(12);
  other.post.resume();
  expect(await one.client.rest()).toBe("+OK\r\n:1\r\n+OK\r\n$1\r\n2\r\n+OK\r\n");
  expect(await listening.reply()).toBe(message("c", "x"));
});

it("a node delivers a message only after applying its publisher's earlier writes (R27)", async () => {
  const [one, other] = await startNodes(2);
  const listening = await subscriber(other, "SUBSCRIBE", "c");
  await one.client.ask("SET", "k", "1");
  other.post.applied = 10;
  one.client.send("PUBLISH c first", "PUBLISH c second");
  await expect.poll(() => other.post.catchUps.length).toBe(1);
  // Later messages wait behind the delayed message, even if they come from another publisher.
  const third = await one.test.connect();
  third.send("PUBLISH c third");
  await expect.poll(() => one.test.server.pubsub.counters.published).toBe(3);
  expect(listening.receivedBytes).toBe(0);
  other.post.apply(11);
  const all = ["first", "second", "third"].map((text) => message("c", text)).join("");
  expect(await listening.expectBytes(all)).toBe(all);
  expect(await one.client.expectBytes(":1\r\n:1\r\n")).toBe(":1\r\n:1\r\n");
});

it(`a message waits at most ${HELD_MS_MAX} ms for the receiving node to apply its publisher's earlier writes`, async () => {
  const [one, other] = await startNodes(2);
  const listening = await subscriber(other, "SUBSCRIBE", "c");
  await one.client.ask("SET", "k", "1");
  one.client.send("PUBLISH c x");
  await expect.poll(() => other.post.catchUps.length).toBe(1);
  other.test.clock.time += HELD_MS_MAX - 1;
  other.test.server.runMaintenance();
  expect(listening.receivedBytes).toBe(0);
  other.test.clock.time += 1;
  other.test.server.runMaintenance();
  expect(await listening.reply()).toBe(message("c", "x"));
});

it("if the link to one node breaks while PUBLISH waits, the reply counts the subscribers of the remaining nodes", async () => {
  const [one, other, third] = await startNodes(3);
  await subscriber(other, "SUBSCRIBE", "c");
  const listening = await subscriber(third, "SUBSCRIBE", "c");
  other.post.isPaused = true;
  one.client.send("PUBLISH c x");
  expect(await listening.reply()).toBe(message("c", "x"));
  expect(one.client.receivedBytes).toBe(0);
  one.post.breakWith(other.post);
  expect(await one.client.reply()).toBe(":1\r\n");
});

it("the `unconfirmed` counter counts each message once for every node that may have missed it", async () => {
  const [one, other, third] = await startNodes(3);
  const { counters } = one.test.server.pubsub;
  await one.client.ask("PUBLISH", "c", "for all");
  expect(counters.unconfirmed).toBe(0);
  // Makes every send to the other node fail, as happens when the link is up but its queue is full.
  const send = one.post.send.bind(one.post);
  one.post.send = (to, word) => to !== other.post.id && send(to, word);
  one.client.send("PUBLISH c x", "PUBLISH c y");
  await one.client.expectBytes(":0\r\n:0\r\n");
  expect(counters.unconfirmed).toBe(2);
  one.post.breakWith(other.post);
  await one.client.ask("PUBLISH", "c", "for one");
  expect(counters.unconfirmed).toBe(3);
  one.post.breakWith(third.post);
  // This message reaches no other node, so it is acknowledged only if the node can reach a quorum.
  one.client.send("PUBLISH c alone");
  await expect.poll(() => one.post.catchUps.length).toBe(1);
  one.post.catchUps[0](false);
  expect(await one.client.reply()).toMatch(/^-UNKNOWNOUTCOME this node cannot reach a quorum/);
  expect(counters.unconfirmed).toBe(5);
});

it(`a stalled node delays one PUBLISH by at most ${PEER_REPLY_MS_MAX} ms, and delays no more until it responds again`, async () => {
  const [one, other] = await startNodes(3);
  const listening = await subscriber(other, "SUBSCRIBE", "c");
  other.post.isPaused = true;
  one.client.send("PUBLISH c first");
  await expect.poll(() => one.test.server.pubsub.counters.published).toBe(1);
  for (let turn = 0; turn < 4; turn++) await new Promise((resolve) => setImmediate(resolve));
  one.test.clock.time += PEER_REPLY_MS_MAX + 1;
  one.test.server.runMaintenance();
  expect(await one.client.reply()).toBe(":0\r\n");
  expect(await one.client.ask("PUBLISH", "c", "second")).toBe(":0\r\n");
  expect(one.test.server.pubsub.counters.unconfirmed).toBe(2);
  other.post.resume();
  const all = message("c", "first") + message("c", "second");
  expect(await listening.expectBytes(all)).toBe(all);
  // The stalled node has responded, so PUBLISH waits for it again.
  await expect.poll(() => one.client.ask("PUBLISH", "c", "third")).toBe(":1\r\n");
});

it("a node drops an old batch of messages that arrives after a newer one, but accepts batches from a sender that has restarted", async () => {
  const [one, other] = await startNodes(2);
  const listening = await subscriber(other, "SUBSCRIBE", "c");
  const sent: Parameters<NonNullable<TestPubSubTransport["receiver"]>["received"]>[1][] = [];
  const send = one.post.send.bind(one.post);
  one.post.send = (to, word) => sent.push(word) > 0 && send(to, word);
  await one.client.ask("PUBLISH", "c", "old");
  await one.client.ask("PUBLISH", "c", "new");
  expect(await listening.expectBytes(message("c", "old") + message("c", "new"))).not.toBe("");
  other.post.receiver?.received("node-0", sent[0]);
  const batch = new MessageBatch();
  batch.origin = { nodeId: "node-0", before: [0, 0].map((count) => ({ count, ageMs: 0 })) };
  batch.add({ isShard: false, channel: Buffer.from("c"), message: Buffer.from("again") }, 0);
  other.post.receiver?.received("node-0", { kind: "messages", requestId: 1, bytes: batch.take(2) });
  expect(await listening.reply()).toBe(message("c", "again"));
});

it("PUBSUB counts only the node's own subscriptions in cluster mode, whatever a subscriber is called", async () => {
  const nodes = await startNodes(2);
  const counts = (...words: string[]): Promise<string[]> =>
    Promise.all(
      nodes.map(async ({ client }) => (await client.ask("PUBSUB", ...words)).slice(-3, -2)),
    );
  await subscriber(nodes[0], "SUBSCRIBE", "c");
  const ioredis = await subscriber(nodes[0], "CLIENT", "SETNAME", "ioredis-cluster(subscriber)");
  await ioredis.ask("SUBSCRIBE", "c");
  await subscriber(nodes[1], "PSUBSCRIBE", "x*");
  expect(await counts("NUMSUB", "c")).toEqual(["2", "2"]);
  for (const { test } of nodes) test.change({ announcesClusterMode: true });
  expect(await counts("NUMSUB", "c")).toEqual(["2", "0"]);
  expect(await counts("NUMPAT")).toEqual(["0", "1"]);
  expect(await nodes[1].client.ask("PUBLISH", "c", "hi")).toBe(":2\r\n");
});

it("PUBSUB counts the subscriptions of all nodes", async () => {
  const nodes = await startNodes(3);
  await subscriber(nodes[0], "SUBSCRIBE", "room:1", "room:2");
  await subscriber(nodes[1], "SUBSCRIBE", "room:1");
  await subscriber(nodes[1], "PSUBSCRIBE", "r*");
  await subscriber(nodes[2], "PSUBSCRIBE", "r*", "x*");
  await subscriber(nodes[2], "SSUBSCRIBE", "orders");
  const { client } = nodes[2];
  const lists = [
    await client.ask("PUBSUB", "CHANNELS"),
    await client.ask("PUBSUB", "CHANNELS", "*:2"),
  ];
  expect(lists[0]).toBe("*2\r\n$6\r\nroom:1\r\n$6\r\nroom:2\r\n");
  expect(lists[1]).toBe("*1\r\n$6\r\nroom:2\r\n");
  expect(await client.ask("PUBSUB", "NUMSUB", "room:1", "x")).toBe(
    "*4\r\n$6\r\nroom:1\r\n:2\r\n$1\r\nx\r\n:0\r\n",
  );
  expect(await client.ask("PUBSUB", "NUMPAT")).toBe(":2\r\n");
  expect(await nodes[0].client.ask("PUBSUB", "SHARDCHANNELS")).toBe("*1\r\n$6\r\norders\r\n");
  expect(await nodes[0].client.ask("PUBSUB", "SHARDNUMSUB", "orders")).toBe(
    "*2\r\n$6\r\norders\r\n:1\r\n",
  );
});

it("a message of several megabytes is delivered, and a message too large for peer-frame-bytes-max is refused with an error", async () => {
  const MEBIBYTE = 1024 * 1024;
  const [one, other] = await startNodes(2, { config: { peerFrameBytesMax: 6 * MEBIBYTE } });
  const listening = await subscriber(other, "SUBSCRIBE", "c");
  const text = "x".repeat(5 * MEBIBYTE - 1);
  expect(await one.client.ask("PUBLISH", "c", text)).toBe(":1\r\n");
  expect(await listening.reply()).toBe(message("c", text));
  expect(await one.client.ask("PUBLISH", "c", `${text}y`)).toBe(
    "-ERR a message and its channel may have 5242880 bytes (peer-frame-bytes-max)\r\n",
  );
  expect(await one.client.ask("PUBLISH", "c", "z")).toBe(":1\r\n");
});

it("a node stops reading from a pipelining publisher once heldAnswersMax of its replies are waiting for other nodes", async () => {
  const [one, other] = await startNodes(2, { limits: { heldAnswersMax: 4 } });
  await subscriber(other, "SUBSCRIBE", "c");
  other.post.isPaused = true;
  one.client.send(...Array.from({ length: 10 }, () => "PUBLISH c x"), "PING");
  const { counters } = one.test.server.pubsub;
  await expect.poll(() => counters.published).toBe(4);
  await new Promise((resolve) => setImmediate(() => setImmediate(resolve)));
  expect(counters.published).toBe(4);
  other.post.resume();
  const replies = `${":1\r\n".repeat(10)}+PONG\r\n`;
  expect(await one.client.expectBytes(replies)).toBe(replies);
});

it.each([
  ["script", [`EVAL return(redis.call('PUBLISH','c','second')) 0`]],
  ["transaction", ["MULTI", "SET k 1", "PUBLISH c second", "EXEC"]],
])(
  "a %s enters the log only when its connection's PUBLISH has reached the other nodes",
  async (_what, requests) => {
    const [one, other] = await startNodes(2);
    const here = await subscriber(one, "SUBSCRIBE", "c");
    other.post.isPaused = true;
    one.client.write(
      ["SET k 0", "PUBLISH c first", ...requests]
        .map((line) => request(...line.split(" ")))
        .join(""),
    );
    expect(await here.reply()).toBe(message("c", "first"));
    expect(await here.ask("PING")).toContain("pong");
    expect([one.test.replica.index, one.test.replica.pending.length]).toEqual([11, 0]);
    other.post.apply(11);
    other.post.resume();
    expect(await here.reply()).toBe(message("c", "second"));
    expect(one.test.server.pubsub.counters).toMatchObject({ published: 2, delivered: 2 });
  },
);

it("at the level of release 0.4.0, the client's node sends a transaction's messages after its writes", async () => {
  const [one, other] = await startNodes(2);
  one.test.replica.runAtLevel(LEVEL_0_4);
  const here = await subscriber(one, "SUBSCRIBE", "c");
  const there = await subscriber(other, "SUBSCRIBE", "c");
  other.post.applied = 10;
  one.post.applied = 11;
  one.client.send("MULTI", "SET k 1", "PUBLISH c x", "SUBSCRIBE d", "GET k", "EXEC");
  const reply = "*4\r\n+OK\r\n:1\r\n*3\r\n$9\r\nsubscribe\r\n$1\r\nd\r\n:1\r\n$1\r\n1\r\n";
  const all = `+OK\r\n${"+QUEUED\r\n".repeat(4)}${reply}`;
  expect(await one.client.expectBytes(all)).toBe(all);
  expect(await here.reply()).toBe(message("c", "x"));
  await expect.poll(() => other.post.catchUps.length).toBe(1);
  expect(there.receivedBytes).toBe(0);
  other.post.apply(11);
  expect(await there.reply()).toBe(message("c", "x"));
});

/**
 * Starts two nodes. A client of the first node has written a key and sent `WAIT 1`. The second node has the write on disk, but has
 * not applied it yet.
 */
async function waitingForAll(timeoutMs: number): Promise<Node[]> {
  const [one, other] = await startNodes(2);
  const { replica } = one.test;
  replica.extraMembers = [{ ...replica.members()[0], id: "other", isSelf: false }];
  await one.client.ask("SET", "k", "1");
  one.client.send(`WAIT 1 ${timeoutMs}`, "ECHO behind");
  await expect.poll(() => replica.waits.length).toBe(1);
  replica.waits[0].done(1);
  await expect.poll(() => other.post.catchUps.length).toBe(1);
  return [one, other];
}

const WAITED = ":1\r\n$6\r\nbehind\r\n";

it("a WAIT that asks for all other nodes replies only when they have applied the write", async () => {
  const [one, other] = await waitingForAll(0);
  expect(one.client.receivedBytes).toBe(0);
  other.post.apply(one.test.replica.index);
  expect(await one.client.expectBytes(WAITED)).toBe(WAITED);
});

it("WAIT replies exactly once, at its timeout, if the other nodes have not applied the write", async () => {
  const [one, other] = await waitingForAll(20);
  expect(await one.client.expectBytes(WAITED)).toBe(WAITED);
  other.post.apply(one.test.replica.index);
  expect(await one.client.ask("PUBLISH", "c", "x")).toBe(":0\r\n");
});

it("WAIT replies exactly once if its client is unblocked while it waits", async () => {
  const [one, other] = await waitingForAll(0);
  const admin = await one.test.connect();
  expect(await admin.ask("CLIENT", "UNBLOCK", "1", "ERROR")).toBe(":1\r\n");
  expect(await one.client.reply()).toMatch(/^-UNBLOCKED/);
  expect(await one.client.reply()).toBe("$6\r\nbehind\r\n");
  other.post.apply(one.test.replica.index);
  expect(await one.client.ask("PUBLISH", "c", "x")).toBe(":0\r\n");
});

it("a node with stale ACL state closes the subscribers to which it cannot deliver a message", async () => {
  const [one, other] = await startNodes(2);
  await subscriber(other, "SUBSCRIBE", "news");
  await subscriber(other, "PSUBSCRIBE", "n*");
  other.test.access.state.refusal = "CLUSTERDOWN no contact";
  const channels = ["unheard", "news", "notes"];
  one.client.send(...channels.map((channel) => `PUBLISH ${channel} m`));
  const replies = ":0\r\n".repeat(channels.length);
  expect(await one.client.expectBytes(replies)).toBe(replies);
  expect(other.test.server.pubsub.counters).toMatchObject({
    withheld: 2,
    delivered: 0,
    interruptedClients: 2,
  });
});

it("a node that has missed a PUBLISH closes its subscribers, except those that subscribed after the loss or only to shard channels", async () => {
  const [one, other] = await startNodes(3);
  const early = await subscriber(other, "PSUBSCRIBE", "c*");
  const ofShard = await subscriber(other, "SSUBSCRIBE", "c");
  one.post.breakWith(other.post);
  await one.client.ask("PUBLISH", "c", "lost");
  for (const { post } of [one, other]) post.skippedMs += 1_000_000;
  const late = await subscriber(other, "SUBSCRIBE", "c");
  one.post.reconnect(other.post);
  expect(await one.client.ask("PUBLISH", "c", "next")).toBe(":1\r\n");
  expect(await early.rest()).toBe("");
  expect(await late.reply()).toBe(message("c", "next"));
  expect(await ofShard.ask("SUNSUBSCRIBE")).toContain("sunsubscribe");
});

it.each([
  ["is resent", 1000, 0, 1],
  [`is abandoned after ${CLIENT_ORDER_RETRY_MS} ms`, CLIENT_ORDER_RETRY_MS, 0, 0],
  [
    `is abandoned after ${CLIENT_ORDERS_MAX} later CLIENT KILL commands`,
    1000,
    CLIENT_ORDERS_MAX,
    0,
  ],
])(
  "a CLIENT KILL that could not reach another node %s",
  async (_what, laterMs, laterKills, closed) => {
    const [one, other] = await startNodes(2);
    await subscriber(other, "SUBSCRIBE", "c");
    one.post.breakWith(other.post);
    expect(await one.client.ask("CLIENT", "KILL", "TYPE", "pubsub")).toBe(":0\r\n");
    for (let count = 0; count < laterKills; count++)
      await one.client.ask("CLIENT", "KILL", "ID", "999");
    for (const { test } of [one, other]) test.clock.time += laterMs;
    await subscriber(other, "SUBSCRIBE", "c");
    one.post.reconnect(other.post);
    one.test.server.runMaintenance();
    expect(await one.client.ask("PUBLISH", "c", "x")).toBe(`:${2 - closed}\r\n`);
  },
);

it("CLIENT PAUSE reaches a node that was unreachable or has restarted, and CLIENT UNPAUSE on that node ends the pause on all nodes", async () => {
  const nodes = await startNodes(2);
  const [one, other] = nodes;
  one.post.breakWith(other.post);
  expect(await one.client.ask("CLIENT", "PAUSE", "60000", "WRITE")).toBe("+OK\r\n");
  one.post.reconnect(other.post);
  one.test.clock.time += 1000;
  await expect.poll(() => other.test.server.pause.isOn).toBe(true);
  await one.client.ask("PUBSUB", "NUMPAT");
  other.test.server.pause.end();
  one.post.breakWith(other.post);
  one.post.reconnect(other.post);
  one.test.clock.time += 1000;
  await expect.poll(() => other.test.server.pause.isOn).toBe(true);
  expect(await other.client.ask("CLIENT", "UNPAUSE")).toBe("+OK\r\n");
  expect(nodes.map(({ test }) => test.server.pause.isOn)).toEqual([false, false]);
});

it("a CLIENT PAUSE that is resent to a node does not override a later CLIENT UNPAUSE", async () => {
  const nodes = await startNodes(2);
  const [one, other] = nodes;
  await one.client.ask("CLIENT", "PAUSE", "60000", "WRITE");
  one.post.breakWith(other.post);
  for (const { test } of nodes) test.clock.time += 500;
  await other.client.ask("CLIENT", "UNPAUSE");
  one.post.reconnect(other.post);
  for (const { test } of nodes) test.clock.time += 1000;
  one.test.server.runMaintenance();
  await one.client.ask("PUBSUB", "NUMPAT");
  expect(other.test.server.pause.isOn).toBe(false);
  await expect.poll(() => one.test.server.pause.isOn).toBe(false);
});
