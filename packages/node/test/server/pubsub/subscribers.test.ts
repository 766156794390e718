/** Subscribers on one node: allowed commands, channel permissions and output limits. */
import { expect, it } from "vitest";
import { startTestServer, type TestServer } from "../redis/support/test-server.ts";

const MEBIBYTE = 1024 * 1024;

function message(channel: string, text: string): string {
  return `*3\r\n$7\r\nmessage\r\n$${channel.length}\r\n${channel}\r\n$${text.length}\r\n${text}\r\n`;
}

async function user(test: TestServer, ...rules: string[]) {
  const set = { kind: "set", name: "app", rules: ["on", "nopass", "+@all", ...rules] } as const;
  expect(test.access.state.apply(set).ok).toBe(true);
  const client = await test.connect();
  expect(await client.ask("AUTH", "app", "any")).toBe("+OK\r\n");
  return client;
}

it("a RESP2 subscriber may run only the commands of subscribed mode, until RESET", async () => {
  const test = await startTestServer();
  const client = await test.connect();
  client.send("SUBSCRIBE c", "GET k", "PING", "PING hey", "RESET", "GET k");
  const refusal =
    "-ERR Can't execute 'get': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context\r\n";
  const all = `*3\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n:1\r\n${refusal}*2\r\n$4\r\npong\r\n$0\r\n\r\n*2\r\n$4\r\npong\r\n$3\r\nhey\r\n+RESET\r\n$-1\r\n`;
  expect(await client.expectBytes(all)).toBe(all);
  expect(test.server.pubsub.size("channel")).toBe(0);
});

it("messages and subscription confirmations are sent despite CLIENT REPLY OFF", async () => {
  const test = await startTestServer();
  const client = await test.connect();
  client.send("HELLO 3");
  await client.reply();
  client.send("CLIENT REPLY OFF", "SUBSCRIBE c", "PUBLISH c x", "PING");
  const all =
    ">3\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n:1\r\n>3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\nx\r\n";
  expect(await client.expectBytes(all)).toBe(all);
});

it("ACL rules restrict channels, patterns must match a rule literally, and revoking a channel closes its subscriber (S04, F49)", async () => {
  const test = await startTestServer();
  const client = await user(test, "resetchannels", "&news.*", "&fix");
  const denied = "-NOPERM No permissions to access a channel\r\n";
  expect(await client.ask("PUBLISH", "other", "x")).toBe(denied);
  expect(await client.ask("PUBLISH", "news.a", "x")).toBe(":0\r\n");
  expect(await client.ask("SSUBSCRIBE", "other")).toBe(denied);
  expect(await client.ask("SUBSCRIBE", "news.a", "other")).toBe(denied);
  expect(await client.ask("PSUBSCRIBE", "news.a*")).toBe(denied);
  expect(await client.ask("PSUBSCRIBE", "news.*")).toContain("psubscribe");
  expect(await client.ask("UNSUBSCRIBE", "other")).toContain("unsubscribe");
  const other = await user(test);
  expect(await other.ask("SUBSCRIBE", "fix")).toContain("subscribe");
  test.access.state.apply({ kind: "set", name: "app", rules: ["resetchannels", "&fix", "&more"] });
  expect(await client.rest()).toBe("");
  expect(await other.ask("PING")).toContain("pong");
});

it("a subscriber that does not read is closed when it reaches its hard output limit, without affecting other subscribers", async () => {
  const test = await startTestServer({
    config: {
      otherOutputBufferLimits: {
        pubsub: { hardBytes: 8 * MEBIBYTE, softBytes: 0, softSeconds: 0 },
      },
    },
  });
  const slow = await test.connect();
  await slow.ask("SUBSCRIBE", "c");
  slow.socket.pause();
  const quick = await test.connect();
  await quick.ask("SUBSCRIBE", "c");
  const publisher = await test.connect();
  const text = "x".repeat(MEBIBYTE);
  let receivers = ":2\r\n";
  // More than the limit is published, because the kernel also buffers a few megabytes.
  for (let count = 0; count < 60 && receivers === ":2\r\n"; count++) {
    receivers = await publisher.ask("PUBLISH", "c", text);
    expect(await quick.reply()).toBe(message("c", text));
  }
  expect(receivers).toBe(":1\r\n");
  expect(test.server.pubsub.counters.droppedClients).toBe(1);
  expect(test.warnings).toEqual(["closing client that does not read its replies"]);
});

it("a subscriber that stays above its soft output limit for too long is closed", async () => {
  const limit = { hardBytes: 0, softBytes: 100, softSeconds: 60 };
  const test = await startTestServer({ config: { otherOutputBufferLimits: { pubsub: limit } } });
  const client = await test.connect();
  await client.ask("SUBSCRIBE", "c");
  const [connection] = test.server.clients();
  Object.defineProperty(connection, "outputBufferBytes", { value: () => 101 });
  test.server.runMaintenance();
  test.clock.time += 60_000;
  test.server.runMaintenance();
  expect(await client.ask("PING")).toContain("pong");
  test.clock.time += 1;
  test.server.runMaintenance();
  await client.closed;
  expect(test.server.pubsub.counters.droppedClients).toBe(1);
});

it("keyspace events are published as notify-keyspace-events specifies, and are not collected while there are no subscribers", async () => {
  const test = await startTestServer();
  test.change({ notifyKeyspaceEvents: 2 | 4096 | 8192 });
  expect(test.server.keyEvents.listens).toBe(false);
  const listener = await test.connect();
  await listener.ask("PSUBSCRIBE", "__key*__:*");
  const writer = await test.connect();
  await writer.ask("SET", "k", "v");
  await writer.ask("DEL", "k");
  await writer.ask("APPEND", "k", "v");
  const event = (channel: string, text: string): string =>
    `*4\r\n$8\r\npmessage\r\n$10\r\n__key*__:*\r\n$${channel.length}\r\n${channel}\r\n$${text.length}\r\n${text}\r\n`;
  const all = ["set", "append"]
    .map((name) => event("__keyspace@0__:k", name) + event(`__keyevent@0__:${name}`, "k"))
    .join("");
  expect(await listener.expectBytes(all)).toBe(all);
  await listener.ask("PUNSUBSCRIBE");
  expect(test.server.keyEvents.listens).toBe(false);
});
