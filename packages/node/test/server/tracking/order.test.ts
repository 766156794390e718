/**
 * Checks the order of a node's writes across all sockets: no reply may show a new value before every client that cached the old
 * value has been sent an invalidation.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import { array, assert, asyncProperty, constantFrom, nat, tuple } from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { InProcessStream } from "../../../src/server/http/console/inner-stream.ts";
import { LINE_PLACES_MAX } from "../../../src/server/redis/limits.ts";
import { EARLY_MESSAGES_MAX } from "../../../src/server/tracking/tracking.ts";
import { testTransports } from "../pubsub/support/test-transports.ts";
import { startTestServer, type TestServer } from "../redis/support/test-server.ts";
import { until } from "../redis/support/until.ts";

const ENDS = { address: "127.0.0.1:1", localAddress: "127.0.0.1:2", origin: "loopback" } as const;
const KEYS = ["a", "b", "c"];
const INVALIDATIONS = /invalidate\r\n\*\d\r\n(?:\$1\r\n[a-c]\r\n)+/g;

const reported = (key: string): string => `>2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\n${key}\r\n`;

class Sockets {
  readonly writes: string[] = [];
  /** The client that each socket write went to. */
  readonly receivers: InProcessStream[] = [];
  readonly test: TestServer;

  constructor(test: TestServer) {
    this.test = test;
  }

  get text(): string {
    return this.writes.join("");
  }

  /** Adds a client that has sent these lines and got its replies. */
  async join(...lines: readonly string[]): Promise<InProcessStream> {
    const stream: InProcessStream = new InProcessStream((bytes) => {
      this.writes.push(bytes.toString());
      this.receivers.push(stream);
    });
    this.test.server.acceptor.attach(stream, ENDS);
    say(stream, "HELLO 3", ...lines, "PING");
    await this.pongs(1);
    this.writes.length = this.receivers.length = 0;
    return stream;
  }

  async pongs(count: number): Promise<void> {
    await until(
      () => this.text.split("PONG").length > count && !this.test.server.flushRound.isBehind,
    );
  }

  /** The number of invalidations of `key` before `value` first appears. */
  invalidationsBefore(key: string, value: string): number {
    expect(this.text).toContain(value);
    const messages = this.text.split(value)[0].match(INVALIDATIONS) ?? [];
    return messages.filter((message) => message.includes(`\n${key}\r`)).length;
  }
}

function say(stream: InProcessStream, ...lines: readonly string[]): void {
  stream.say(Buffer.from(lines.map((line) => `${line}\r\n`).join("")));
}

/** Simulates a full kernel buffer for the next write, until the returned function is called. */
async function clog(stream: InProcessStream): Promise<() => void> {
  const write = stream.write.bind(stream);
  const done = await new Promise<() => void>((resolve) => {
    stream.write = (_bytes, written) => {
      Object.assign(stream, { write, writableLength: 1 });
      resolve(written);
    };
    say(stream, "ECHO stuck");
  });
  return () => {
    Object.assign(stream, { writableLength: 0 });
    done();
  };
}

async function start(sendingSliceMs: number): Promise<Sockets> {
  const limits = { sendingSliceMs, requestsPerTurnMs: Infinity };
  return new Sockets(await startTestServer({ limits }));
}

/**
 * Three clients cache all keys. Each then sends the lines, with `@` replaced by its own key and `#` by its own number. One commit
 * applies all writes.
 */
async function changeAtOnce(sockets: Sockets, mode: string, lines: string[]): Promise<void> {
  const streams: InProcessStream[] = [];
  for (const _ of KEYS) streams.push(await sockets.join(`CLIENT TRACKING ${mode}`, "MGET a b c"));
  sockets.test.replica.autoCommit = false;
  for (const [at, stream] of streams.entries()) {
    const own = lines.map((line) => line.replace("@", KEYS[at]).replace("#", `${700 + at}`));
    say(stream, ...own, "PING");
  }
  sockets.test.replica.commit();
  await sockets.pongs(KEYS.length);
}

describe.each([Infinity, 0])("with a time slice of %d ms for writing to sockets", (sliceMs) => {
  describe.each(["ON", "ON BCAST"])(
    "all clients with CLIENT TRACKING %s get their invalidation",
    (mode) => {
      it.each([
        ["a read", ["SET @ #", "GET @"]],
        ["a transaction of reads", ["SET @ #", "MULTI", "GET @", "EXEC"]],
        ["a blocking read", ["XADD @ 1 f #", "XREAD BLOCK 0 STREAMS @ 0"]],
      ])("before any of them gets the reply to %s", async (_what, lines) => {
        const sockets = await start(sliceMs);
        await changeAtOnce(sockets, mode, lines);
        expect(KEYS.map((key, at) => sockets.invalidationsBefore(key, `${700 + at}`))).toEqual([
          3, 3, 3,
        ]);
      });
    },
  );

  it.each([
    ["ON", ["INCRBY @ #"]],
    ["ON", ["MULTI", "SET @ #", "GET @", "EXEC"]],
    ["ON BCAST", ["MULTI", "SET @ #", "GET @", "EXEC"]],
    ["ON BCAST", [`EVAL "return redis.call('incrby', KEYS[1], #)" 1 @`]],
  ])(
    "other clients with CLIENT TRACKING %s get the invalidation before the reply to %j is sent, and the writer gets it afterwards",
    async (mode, lines) => {
      const sockets = await start(sliceMs);
      await changeAtOnce(sockets, mode, lines);
      expect(KEYS.map((key, at) => sockets.invalidationsBefore(key, `${700 + at}`))).toEqual([
        2, 2, 2,
      ]);
    },
  );
});

it.each([Infinity, 0])(
  "when many BCAST clients write and read at once, the number of invalidation messages stays bounded, and every client is notified before a new value is revealed (time slice of %d ms)",
  async (sliceMs) => {
    const count = 60;
    const sockets = await start(sliceMs);
    const streams: InProcessStream[] = [];
    while (streams.length < count) streams.push(await sockets.join("CLIENT TRACKING ON BCAST"));
    sockets.test.replica.autoCommit = false;
    for (const [at, stream] of streams.entries())
      say(stream, `SET k${at}. v${at}.`, `GET k${at}.`, "PING");
    sockets.test.replica.commit();
    await sockets.pongs(count);
    const { text, writes, receivers } = sockets;
    expect(text.match(/invalidate/g)!.length).toBeLessThanOrEqual(EARLY_MESSAGES_MAX + 2 * count);
    for (const [at, stream] of streams.entries()) {
      const shownIn = writes.findIndex((write) => write.includes(`v${at}.`));
      const before = [...writes.slice(0, shownIn), writes[shownIn].split(`v${at}.`)[0]];
      expect(new Set(receivers.filter((_, place) => before[place]?.includes(`k${at}.`))).size).toBe(
        count,
      );
      // The client's read may have run before the last change, so the invalidation for that change must follow the reply.
      expect(writes[receivers.lastIndexOf(stream)].split("PONG")[1]).toContain(`k${count - 1}.`);
    }
  },
);

it("a pipeline that changes the keys that it reads gets its replies in one socket write", async () => {
  const sockets = await start(Infinity);
  const stream = await sockets.join("CLIENT TRACKING ON", "GET a");
  sockets.test.replica.autoCommit = false;
  say(stream, "SET a 1", "GET a", "SET a 2", "GET a", "PING");
  sockets.test.replica.commit();
  await sockets.pongs(1);
  expect(sockets.writes).toEqual([
    `+OK\r\n${reported("a")}$1\r\n1\r\n+OK\r\n${reported("a")}$1\r\n2\r\n+PONG\r\n`,
  ]);
});

it("a socket that becomes writable again gets no reply while other clients' invalidations are pending", async () => {
  const sockets = await start(0);
  for (let count = 0; count < 10; count++) await sockets.join("CLIENT TRACKING ON", "GET a");
  const slow = await sockets.join();
  const drain = await clog(slow);
  sockets.test.replica.autoCommit = false;
  say(slow, "SET a 700", "GET a", "PING");
  sockets.test.replica.commit();
  await nextTurn();
  expect(sockets.writes.length).toBeLessThan(10);
  drain();
  await sockets.pongs(1);
  expect(sockets.invalidationsBefore("a", "700")).toBe(10);
});

it("many small replies to a client with a full socket buffer are merged into one socket write", async () => {
  const sockets = await start(Infinity);
  const slow = await sockets.join("CLIENT TRACKING ON");
  await clog(slow);
  for (let count = 0; count <= LINE_PLACES_MAX; count++) {
    say(slow, "PING");
    await nextTurn();
  }
  expect(sockets.writes).toEqual(["+PONG\r\n".repeat(LINE_PLACES_MAX + 1)]);
});

it("a client whose PUBLISH waits for other nodes gets an invalidation at once, and gets it again after the delayed reply to its pipelined read", async () => {
  const [here, there] = testTransports(2);
  const sockets = new Sockets(await startTestServer({ messages: here }));
  await startTestServer({ messages: there });
  const writer = await sockets.join("SET a old");
  const publisher = await sockets.join("CLIENT TRACKING ON", "GET a");
  there.isPaused = true;
  say(publisher, "PUBLISH c m", "GET a", "PING");
  say(writer, "SET a 700", "GET a", "PING");
  await sockets.pongs(1);
  expect(sockets.invalidationsBefore("a", "700")).toBe(1);
  there.resume();
  await sockets.pongs(2);
  expect(sockets.writes.at(-1)).toBe(`:0\r\n$3\r\nold\r\n+PONG\r\n${reported("a")}`);
});

it.each([
  ["for invalidations to be sent", "EXISTS a"],
  ["for another node", "PUBLISH c m"],
])(
  "a slow client that sends QUIT still gets the replies that were waiting %s",
  async (_what, line) => {
    const [here, there] = testTransports(2);
    const sockets = new Sockets(await startTestServer({ messages: here }));
    await startTestServer({ messages: there });
    const slow = await sockets.join("CLIENT TRACKING ON");
    await clog(slow);
    say(slow, "PING");
    await nextTurn();
    say(slow, line, "QUIT");
    await until(() => slow.isClosed);
    expect(sockets.text).toBe("+PONG\r\n:0\r\n+OK\r\n");
  },
);

/**
 * Returns the values that one client received while another client still cached a different value. A value is its key's name plus
 * one dot per change.
 */
function shownBesideOthers({ writes, receivers }: Sockets): string[] {
  const cached = new Map(KEYS.map((key) => [key, new Map<InProcessStream, string>()]));
  const shown: string[] = [];
  for (const [at, text] of writes.entries()) {
    for (const [, key, dots] of text.matchAll(/\n([a-c])(\.*)\r/g)) {
      const copies = cached.get(key)!;
      if (dots === "") copies.delete(receivers[at]);
      else if ([...copies.values()].some((copy) => copy !== dots)) shown.push(key + dots);
      else copies.set(receivers[at], dots);
    }
  }
  return shown;
}

it.each([Infinity, 0])(
  "no two clients cache different values, for any interleaving of requests (time slice of %d ms)",
  async (sliceMs) => {
    const request = constantFrom("GET @", "APPEND @ .", "APPEND @ .,GET @", "MULTI,GET @,EXEC");
    const then = constantFrom("nothing", "nothing", "commit", "turn");
    const steps = array(tuple(nat(3), request, constantFrom(...KEYS), then), { minLength: 30 });
    const isCoherent = asyncProperty(steps, async (taken) => {
      const sockets = await start(sliceMs);
      const { replica } = sockets.test;
      await sockets.join("MSET a a. b b. c c.");
      const streams: InProcessStream[] = [];
      for (const mode of ["", "", "BCAST", "BCAST"])
        streams.push(await sockets.join(`CLIENT TRACKING ON ${mode}`));
      replica.autoCommit = false;
      for (const [client, lines, key, next] of taken) {
        say(streams[client], ...lines.replaceAll("@", key).split(","));
        if (next === "commit") replica.commit();
        if (next === "turn") await nextTurn();
      }
      replica.autoCommit = true;
      replica.commit();
      for (const stream of streams) say(stream, "MGET a b c", "PING");
      await sockets.pongs(streams.length);
      expect(shownBesideOthers(sockets)).toEqual([]);
    });
    await assert(isCoherent, { numRuns: scaled(30) });
  },
);
