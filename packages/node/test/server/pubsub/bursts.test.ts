/** Bursts of messages: who receives what, in which order, and in how many socket writes. */
import * as fc from "fast-check";
import { expect, it, vi } from "vitest";
import { Glob } from "@ferrite/acl";
import { scaled } from "../../../../../test/depth.ts";
import type { Publication } from "../../../src/engine/commands/views/pubsub-view.ts";
import { relayWithoutPeers } from "../../../src/server/pubsub/peer-questions.ts";
import { PUSHED_STEP_BYTES } from "../../../src/server/redis/limits.ts";
import type { RawClient } from "../redis/support/raw-client.ts";
import { startTestServer, type TestServer } from "../redis/support/test-server.ts";
import { TestCredentials, TlsFixture } from "../redis/support/tls-fixture.ts";
import { receiveBatch } from "./support/receive-batch.ts";

const CHANNELS = ["a", "ab", "b"];
/** Each pattern with the channels that it matches. */
const PATTERNS: Readonly<Record<string, readonly string[]>> = {
  "a*": ["a", "ab"],
  "*b": ["ab", "b"],
};

const listener = fc.record({
  protocol: fc.constantFrom(2, 3),
  channels: fc.subarray(CHANNELS),
  patterns: fc.subarray(Object.keys(PATTERNS)),
});
const burst = fc.record({
  channel: fc.constantFrom(...CHANNELS),
  /** The two large sizes fill or exceed the buffer that consecutive messages share. */
  bytes: fc.oneof({ weight: 9, arbitrary: fc.nat(200) }, fc.constantFrom(30_000, 70_000)),
  /**
   * With 0, a single message is published locally. Otherwise a batch arrives from another node, with one message on the previous
   * burst's channel and then this many messages on `channel`.
   */
  inBatch: fc.nat(4),
  /** The pause between this burst and the next: none, a nextTick, or an event loop tick. */
  pause: fc.constantFrom("none", "none", "event", "turn"),
  /** Whether a push that is not a pub/sub message is sent to all clients after the burst. */
  isFollowed: fc.boolean(),
});

function bulk(text: string): string {
  return `$${text.length}\r\n${text}\r\n`;
}

function expectedPushes(
  { protocol, channels, patterns }: typeof listener extends fc.Arbitrary<infer T> ? T : never,
  channel: string,
  text: string,
): string {
  const type = protocol === 3 ? ">" : "*";
  const direct = `${type}3\r\n${bulk("message")}${bulk(channel)}${bulk(text)}`;
  const byPatterns = Object.keys(PATTERNS)
    .filter((pattern) => patterns.includes(pattern) && PATTERNS[pattern].includes(channel))
    .map(
      (pattern) => `${type}4\r\n${bulk("pmessage")}${bulk(pattern)}${bulk(channel)}${bulk(text)}`,
    );
  return (channels.includes(channel) ? direct : "") + byPatterns.join("");
}

function publication(channel: string, text: string): Publication {
  return { isShard: false, channel: Buffer.from(channel), message: Buffer.from(text) };
}

function publish({ server }: TestServer, channel: string, text: string): number {
  return server.pubsub.deliver(publication(channel, text));
}

async function subscribed(test: TestServer, ...channels: string[]): Promise<RawClient> {
  const client = await test.connect();
  for (const channel of channels) await client.ask("SUBSCRIBE", channel);
  return client;
}

it("every subscriber receives its messages intact and in order, however they are batched", async () => {
  await fc.assert(
    fc.property(
      fc.array(listener, { minLength: 1, maxLength: 4 }),
      fc.array(burst, { minLength: 1, maxLength: 30 }),
      async (listeners, bursts) => {
        const { test, deliverAll } = await startReceiver();
        // An extra client subscribes to all patterns first, so that the server matches the patterns in a known order.
        const first = await test.connect();
        for (const pattern of Object.keys(PATTERNS)) await first.ask("PSUBSCRIBE", pattern);
        const clients: RawClient[] = [];
        for (const { protocol, channels, patterns } of listeners) {
          const client = await test.connect();
          await client.ask("HELLO", String(protocol));
          for (const name of channels) await client.ask("SUBSCRIBE", name);
          for (const name of patterns) await client.ask("PSUBSCRIBE", name);
          clients.push(client);
        }
        const expected = listeners.map(() => "");
        for (const [index, { channel, bytes, inBatch, pause, isFollowed }] of bursts.entries()) {
          const said = Array.from({ length: inBatch + 1 }, (_, place) => ({
            name: place === 0 && inBatch > 0 ? (bursts[index - 1]?.channel ?? channel) : channel,
            text: `${index}-${place}`.padEnd(bytes, "."),
          }));
          const { pubsub } = test.server;
          const batch = said.map(({ name, text }) => publication(name, text));
          const receivers = inBatch === 0 ? [pubsub.deliver(batch[0])] : deliverAll(batch);
          expect(receivers).toEqual(batch.map((each) => pubsub.receivers(each)));
          if (isFollowed)
            for (const client of test.server.clients()) client.push(Buffer.from("+x\r\n"));
          for (const [at, each] of listeners.entries()) {
            expected[at] += said.map(({ name, text }) => expectedPushes(each, name, text)).join("");
            if (isFollowed) expected[at] += "+x\r\n";
          }
          if (pause === "event") await new Promise<void>((resolve) => process.nextTick(resolve));
          if (pause === "turn") await new Promise((resolve) => setImmediate(resolve));
        }
        for (const [at, client] of clients.entries()) {
          expect((await client.expectBytes(expected[at])) === expected[at]).toBe(true);
        }
        for (const client of test.clients) client.destroy();
      },
    ),
    { numRuns: scaled(40) },
  );
});

it("a batch does not confuse a shard channel with the ordinary channel of the same name", async () => {
  const { test, deliverAll } = await startReceiver();
  const plain = await subscribed(test, "a");
  const sharded = await test.connect();
  await sharded.ask("SSUBSCRIBE", "a");
  const batch = [
    publication("a", ""),
    { ...publication("a", "2"), isShard: true },
    publication("b", "3"),
  ];
  expect(deliverAll(batch)).toEqual([1, 1, 0]);
  expect(test.server.pubsub.counters.delivered).toBe(2);
  const pushed = (...words: string[]): string => `*3\r\n${words.map(bulk).join("")}`;
  expect(await plain.ask("PING")).toBe(pushed("message", "a", ""));
  expect(await sharded.ask("PING")).toBe(pushed("smessage", "a", "2"));
});

it("the messages of one event loop tick reach a subscriber in one socket write", async () => {
  const test = await startTestServer();
  const clients = [await subscribed(test, "a"), await subscribed(test, "a", "b")];
  await new Promise((resolve) => setImmediate(() => setImmediate(resolve)));
  const before = test.server.counters.writes;
  for (let count = 0; count < 50; count++) {
    expect(publish(test, "a", "x")).toBe(2);
    await new Promise<void>((resolve) => process.nextTick(resolve));
  }
  expect(test.server.counters.writes).toBe(before);
  const all = `*3\r\n${bulk("message")}${bulk("a")}${bulk("x")}`.repeat(50);
  for (const client of clients) expect(await client.expectBytes(all)).toBe(all);
  expect(test.server.counters.writes).toBe(before + 2);
});

it("a burst that exceeds a subscriber's output limit closes that subscriber before it is sent, without affecting others", async () => {
  const hardBytes = 1000;
  const test = await startTestServer({
    config: { otherOutputBufferLimits: { pubsub: { hardBytes, softBytes: 0, softSeconds: 0 } } },
  });
  const greedy = await subscribed(test, "a", "b");
  const other = await subscribed(test, "b");
  const text = "x".repeat(1024 - 2);
  // This small burst exceeds the limit but does not close the subscriber, because bytes that the kernel accepts at once are not
  // counted.
  for (let count = 0; count < 8; count++) publish(test, "a", text);
  for (let count = 0; count < 8; count++) expect(await greedy.reply()).toContain(text);
  for (let bytes = 0; bytes < PUSHED_STEP_BYTES; bytes += text.length) publish(test, "a", text);
  publish(test, "b", "y");
  expect(await greedy.rest()).toBe("");
  expect(await other.reply()).toContain("y");
  expect(test.warnings).toEqual(["closing client that does not read its replies"]);
});

it("a subscriber that stops reading while messages are published receives all of them when it resumes", async () => {
  const test = await startTestServer({
    config: { otherOutputBufferLimits: { pubsub: { hardBytes: 0, softBytes: 0, softSeconds: 0 } } },
  });
  const slow = await subscribed(test, "a");
  const quick = await subscribed(test, "a");
  slow.socket.pause();
  const sent: string[] = [];
  const [first] = test.server.clients();
  // Publishes until the kernel's buffer is full, and then five more bursts.
  for (let behind = 0; behind < 5; behind += first.outputBufferBytes() > 0 ? 1 : 0) {
    for (let count = 0; count < 20; count++) {
      const text = String(sent.length).padEnd(10_000, String(sent.length % 10));
      publish(test, "a", text);
      sent.push(`*3\r\n${bulk("message")}${bulk("a")}${bulk(text)}`);
    }
    await new Promise((resolve) => setImmediate(() => setImmediate(resolve)));
  }
  slow.socket.resume();
  const all = sent.join("");
  for (const client of [slow, quick]) expect((await client.expectBytes(all)) === all).toBe(true);
});

it("a TLS subscriber receives the same bytes as a plaintext subscriber", async () => {
  const fixture = await TlsFixture.create();
  const credentials = new TestCredentials(fixture.credentials.server, [fixture.authority]);
  const test = await startTestServer({ credentials });
  const listeners = [
    await test.connect(),
    await test.connectTls(await fixture.client({ name: "alice" })),
  ];
  for (const client of listeners) await client.ask("SUBSCRIBE", "a");
  let all = "";
  for (let count = 0; count < 300; count++) {
    const text = String(count).padEnd(1000, String(count % 10));
    expect(publish(test, "a", text)).toBe(2);
    all += `*3\r\n${bulk("message")}${bulk("a")}${bulk(text)}`;
    if (count % 7 === 0) await new Promise((resolve) => setImmediate(resolve));
  }
  for (const client of listeners) expect((await client.expectBytes(all)) === all).toBe(true);
});

/** Starts a server. The returned `deliverAll` simulates a batch from another node, and returns the receiver count of each message. */
async function startReceiver() {
  const messages = relayWithoutPeers();
  const send = vi.spyOn(messages, "send");
  const test = await startTestServer({ messages, limits: { sendingSliceMs: Infinity } });
  const deliverAll = (batch: readonly Publication[]): number[] => {
    receiveBatch(test.server.pubsub, batch);
    const counts = Buffer.from(send.mock.lastCall![1].bytes);
    return batch.map((_, at) => counts.readUInt32LE(4 * at));
  };
  return { test, deliverAll };
}

it("a pattern is matched only once for consecutive messages on the same channel", async () => {
  const { test, deliverAll } = await startReceiver();
  await (await subscribed(test, "a")).ask("PSUBSCRIBE", "a*");
  const matches = vi.spyOn(Glob.prototype, "matches");
  expect(deliverAll(["1", "2", "3"].map((text) => publication("a", text)))).toEqual([2, 2, 2]);
  expect(matches).toHaveBeenCalledTimes(1);
  matches.mockRestore();
});
