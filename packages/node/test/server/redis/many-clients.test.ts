/**
 * Tests a server that has more clients than it can write to in one time slice. With a slice of 0 ms, each client's socket write
 * gets its own event loop tick.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import { describe, expect, it } from "vitest";
import { InProcessStream } from "../../../src/server/http/console/inner-stream.ts";
import { receiveBatch } from "../pubsub/support/receive-batch.ts";
import { testTransports } from "../pubsub/support/test-transports.ts";
import { startTestServer, type TestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

const COUNT = 20;
const ENDS = { address: "127.0.0.1:1", localAddress: "127.0.0.1:2", origin: "loopback" } as const;
const INVALIDATION = ">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nk\r\n";

const message = (text: string): string => `*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\n${text}\r\n`;
const forAll = (text: string): string[] => Array.from({ length: COUNT }, () => text);

interface Crowd {
  readonly test: TestServer;
  readonly streams: readonly InProcessStream[];
  /** The data that the server has written to the sockets of all clients, in order. */
  readonly writes: string[];
  /** Adds a client that sends these lines. */
  readonly join: (...lines: readonly string[]) => InProcessStream;
}

/** Connects COUNT clients that have each sent these lines and got their replies. */
async function crowdOf(...firstLines: readonly string[]): Promise<Crowd> {
  const limits = { sendingSliceMs: 0, closingsPerTurnMax: 4, requestsPerTurnMs: Infinity };
  const test = await startTestServer({ limits, messages: testTransports(1)[0] });
  const writes: string[] = [];
  const join: Crowd["join"] = (...lines) => {
    const stream = new InProcessStream((bytes) => writes.push(bytes.toString()));
    test.server.acceptor.attach(stream, ENDS);
    stream.say(Buffer.from(lines.map((line) => `${line}\r\n`).join("")));
    return stream;
  };
  const streams = Array.from({ length: COUNT }, () => join(...firstLines));
  await until(() => writes.length === COUNT && !test.server.flushRound.isBehind);
  writes.length = 0;
  return { test, streams, writes, join };
}

/** Advances one tick at a time, so that the test continues while the server is partway through writing to all clients. */
async function afterWrites({ writes }: Crowd, count: number): Promise<void> {
  for (let turn = 0; turn < 10 * COUNT && writes.length < count; turn++) await nextTurn();
  expect(writes).toHaveLength(count);
}

it("replies to many clients are sent over several event loop ticks", async () => {
  const crowd = await crowdOf("PING");
  for (const stream of crowd.streams) stream.say(Buffer.from("PING\r\n"));
  await afterWrites(crowd, 3);
  await afterWrites(crowd, COUNT);
  expect(crowd.writes).toEqual(forAll("+PONG\r\n"));
});

it("other clients are served even if a large group of clients keeps resending refused commands at the same time", async () => {
  const crowd = await crowdOf("PING");
  await (await crowd.test.connect()).ask("ACL", "SETUSER", "default", "-set");
  crowd.join("SUBSCRIBE c");
  await until(() => crowd.writes.length === 1 && !crowd.test.server.flushRound.isBehind);
  const resendRefused = async (): Promise<void> => {
    for (const stream of crowd.streams) stream.say(Buffer.from("SET k v\r\n"));
    await nextTurn();
  };
  await resendRefused();
  expect(crowd.test.server.flushRound.isBehind).toBe(true);
  crowd.join("PUBLISH c 1");
  for (let turn = 0; turn < 4 * COUNT; turn++) await resendRefused();
  expect(crowd.writes[1]).toMatch(/^-NOPERM/);
  expect(crowd.writes).toContain(":1\r\n");
  expect(crowd.writes).toContain(message("1"));
});

describe("while a message is sent to its subscribers", () => {
  it.each(["this", "another"])(
    "the next message waits its turn if it is published on %s node",
    async (node) => {
      const crowd = await crowdOf("SUBSCRIBE c");
      const { writes, join, test } = crowd;
      join("CLIENT REPLY OFF", "PUBLISH c 1");
      await afterWrites(crowd, 3);
      const second = { isShard: false, channel: Buffer.from("c"), message: Buffer.from("2") };
      if (node === "this") join("CLIENT REPLY OFF", "PUBLISH c 2");
      else receiveBatch(test.server.pubsub, [second]);
      await afterWrites(crowd, 2 * COUNT);
      expect(writes).toEqual([...forAll(message("1")), ...forAll(message("2"))]);
    },
  );

  it("Raft writes are still submitted, and a subscriber that disconnects does not delay the other subscribers", async () => {
    const crowd = await crowdOf("SUBSCRIBE c");
    crowd.test.replica.autoCommit = false;
    crowd.join("CLIENT REPLY OFF", "PUBLISH c 1");
    await afterWrites(crowd, 3);
    crowd.join("SET k v").destroy();
    expect(crowd.test.replica.pending).toHaveLength(1);
    crowd.streams[10].destroy();
    await until(() => !crowd.test.server.flushRound.isBehind);
    expect(crowd.writes).toHaveLength(COUNT - 1);
  });
});

describe.each(["ON", "ON BCAST"])(
  "all clients with CLIENT TRACKING %s get the invalidation for a write",
  (mode) => {
    it.each([
      ["the reply to a read after the write", ["GET k"]],
      ["a connection's last replies", ["GET k", "QUIT"]],
      ["a reply so large that it would be flushed at once", ["GET k", "GET large"]],
    ])("before the server sends %s", async (_what, reads) => {
      const crowd = await crowdOf("HELLO 3", `CLIENT TRACKING ${mode}`, "GET k");
      const { writes, test } = crowd;
      await (await test.connect()).ask("SETRANGE", "large", "300000", "x");
      await until(() => !test.server.flushRound.isBehind);
      writes.length = 0;
      test.replica.autoCommit = false;
      crowd.join("SET k new", ...reads);
      test.replica.commit();
      await afterWrites(crowd, 3);
      crowd.streams[10].say(Buffer.from("GET k\r\n"));
      await until(() => writes.filter((text) => text.includes("new")).length === 2);
      expect(writes.slice(0, COUNT)).toEqual(forAll(INVALIDATION));
    });
  },
);

it.each(["are killed", "hang up"])(
  "clients that %s are removed at once, and their sockets are closed gradually",
  async (how) => {
    const { streams, join, test } = await crowdOf("SUBSCRIBE c");
    if (how === "are killed") join("CLIENT KILL TYPE pubsub");
    else for (const stream of streams) stream.emit("end");
    expect(test.server.pubsub.counts("channel", ["c"])).toEqual([0]);
    expect(streams.filter(({ isClosed }) => isClosed)).toHaveLength(4);
    await until(() => streams.every(({ isClosed }) => isClosed));
  },
);

it("a change to a key aborts the transactions of exactly those clients that still watch it, even if other clients have stopped watching it", async () => {
  const crowd = await crowdOf("WATCH a k k b");
  const leaving = [0, COUNT - 1, 7, 8];
  for (const at of leaving) crowd.streams[at].say(Buffer.from("UNWATCH\r\n"));
  await (await crowd.test.connect()).ask("SET", "k", "v");
  await until(() => !crowd.test.server.flushRound.isBehind);
  crowd.writes.length = 0;
  for (const stream of crowd.streams) stream.say(Buffer.from("MULTI\r\nEXEC\r\n"));
  await until(() => crowd.writes.length === COUNT);
  expect(crowd.writes).toEqual(
    crowd.streams.map((_, at) => `+OK\r\n*${leaving.includes(at) ? 0 : -1}\r\n`),
  );
  expect(crowd.test.server.keyEvents.listens).toBe(false);
});
