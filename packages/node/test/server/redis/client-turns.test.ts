/**
 * Tests the time budget for client requests in each event loop tick. With a budget of 0, each potentially slow request ("long
 * request") gets its own tick.
 */
import { describe, expect, it, vi } from "vitest";
import {
  ClientTurns,
  PASSING_BRIEF_BYTES,
  PASSING_WRITE_BYTES,
  WAITING_INPUT_BYTES_MAX,
} from "../../../src/server/redis/client/client-turns.ts";
import { request } from "./support/raw-client.ts";
import { startTestServer, type TestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

const COUNT = 2000;
const RANGE = "LRANGE list 0 -1";

function startWithoutTime(): Promise<TestServer> {
  return startTestServer({ limits: { requestsPerTurnMs: 0 } });
}

describe("A long pipeline", () => {
  it.each([
    ["of reads", [RANGE], "*0\r\n"],
    ["of connection commands", ["CLIENT GETNAME"], "$-1\r\n"],
    ["of scripts", ["EVAL_RO return(1) 0"], ":1\r\n"],
    ["of transactions", ["MULTI", RANGE, "EXEC"], "+OK\r\n+QUEUED\r\n*1\r\n*0\r\n"],
  ])("%s yields to the event loop, and gets all its replies", async (_, commands, reply) => {
    const test = await startWithoutTime();
    const client = await test.connect();
    // A first run puts the script, if there is one, into the script cache, so that later calls need no Raft log entry.
    client.send(...commands);
    await client.expectBytes(reply);
    const { counters } = test.server;
    const counts = [counters.commandsProcessed];
    let counting = setImmediate(function count() {
      counts.push(counters.commandsProcessed);
      counting = setImmediate(count);
    });
    client.send(...Array.from({ length: COUNT }, () => commands).flat());
    expect(await client.expectBytes(reply.repeat(COUNT))).toBe(reply.repeat(COUNT));
    clearImmediate(counting);
    counts.push(counters.commandsProcessed);
    // A tick runs at most two potentially slow requests, one when input arrives and one at the end of the tick, plus the fast
    // commands that follow them.
    const perTick = counts.slice(1).map((count, at) => count - counts[at]);
    expect(perTick.reduce((most, count) => Math.max(most, count))).toBeLessThanOrEqual(
      3 * commands.length,
    );
  });

  it.each([
    ["reads", [RANGE], "*0\r\n"],
    ["transactions", ["MULTI", RANGE, "EXEC"], "+OK\r\n+QUEUED\r\n*1\r\n*0\r\n"],
  ])("queues only a limited number of %s behind each pending write", async (_, commands, reply) => {
    const limits = { deferredLongReadsMax: 2, requestsPerTurnMs: Infinity };
    const test = await startTestServer({ limits });
    test.replica.autoCommit = false;
    const client = await test.connect();
    const [write, two] = ["SET k v", [...commands, ...commands]];
    client.send(write, ...two, "GET k", write, ...two, ...commands, write);
    await until(() => test.replica.pending.length > 0);
    expect(test.replica.pending).toHaveLength(2);
    test.replica.autoCommit = true;
    test.replica.commit();
    const all = `+OK\r\n${reply.repeat(2)}$1\r\nv\r\n+OK\r\n${reply.repeat(3)}+OK\r\n`;
    expect(await client.expectBytes(all)).toBe(all);
  });

  it("gets all its replies after the client has half-closed", async () => {
    const test = await startWithoutTime();
    const client = await test.connect({ allowHalfOpen: true });
    client.socket.end(request(...RANGE.split(" ")).repeat(COUNT) + request("SET", "k", "v"));
    expect(await client.rest()).toBe(`${"*0\r\n".repeat(COUNT)}+OK\r\n`);
  });

  it.each(["\n", "*0\r\n"])("that consists only of %j is read to its end", async (empty) => {
    const test = await startWithoutTime();
    const client = await test.connect();
    client.write(`${empty.repeat(100_000)}PING\r\n`);
    expect(await client.reply()).toBe("+PONG\r\n");
  });

  it("stops when its client is killed, and other clients continue", async () => {
    const test = await startWithoutTime();
    const [client, other] = [await test.connect(), await test.connect()];
    client.write(request(...RANGE.split(" ")).repeat(100 * COUNT));
    await client.reply();
    expect(await other.ask("CLIENT", "KILL", "TYPE", "normal")).toBe(":1\r\n");
    const { commandsProcessed } = test.server.counters;
    expect(commandsProcessed).toBeLessThan(100 * COUNT);
    expect(await other.ask(...RANGE.split(" "))).toBe("*0\r\n");
    expect(test.server.counters.commandsProcessed).toBe(commandsProcessed + 1);
  });
});

describe("While the time budget of the event loop tick is used up", () => {
  /** The budget stays used up, because nothing has scheduled the end of the tick. */
  async function startSpent(config = {}): Promise<TestServer> {
    const test = await startTestServer({ config, limits: { requestsPerTurnMs: Infinity } });
    test.server.turns.isSpent = true;
    return test;
  }

  it.each([
    [["GET", "k"], PASSING_BRIEF_BYTES],
    [["LPOP", "k"], PASSING_WRITE_BYTES],
    [["LRANGE", "k", "0", "1"], 0],
    [["NOPE"], 0],
  ])(
    "pipelined %j requests still run for up to %d bytes of input, and the server then soon stops reading from that client",
    async (words, bytes) => {
      const test = await startSpent();
      const client = await test.connect();
      const one = request(...words);
      client.write(one.repeat(Math.ceil((8 * WAITING_INPUT_BYTES_MAX) / one.length)));
      await until(() => test.server.counters.netInputBytes > WAITING_INPUT_BYTES_MAX + bytes);
      // Other clients are still served.
      const other = await test.connect();
      for (let asked = 0; asked < 5; asked++) expect(await other.ask("PING")).toBe("+PONG\r\n");
      const { commandsProcessed, netInputBytes } = test.server.counters;
      expect(commandsProcessed - 5).toBe(Math.ceil(bytes / one.length));
      expect(netInputBytes).toBeLessThan(5 * WAITING_INPUT_BYTES_MAX);
    },
  );

  it.each([
    ["empty lines", "\n", 0],
    ["empty requests", "*0\r\n", 0],
    ["writes", "set k v\n", PASSING_BRIEF_BYTES / 8],
  ])(
    "the server soon stops reading from an unauthenticated client that floods it with %s",
    async (_, one, replyCount) => {
      const test = await startSpent({ requirepass: "secret" });
      const client = await test.connect();
      client.write(one.repeat(8 * WAITING_INPUT_BYTES_MAX));
      await until(() => test.server.counters.netInputBytes > WAITING_INPUT_BYTES_MAX);
      const other = await test.connect();
      for (let asked = 0; asked < 5; asked++) expect(await other.ask("PING")).toMatch(/^-NOAUTH/);
      expect(test.server.counters.netInputBytes).toBeLessThan(5 * WAITING_INPUT_BYTES_MAX);
      expect(test.server.counters.errorReplies - 5).toBe(replyCount);
    },
  );

  it.each([16 * 1024, 1024 * 1024])(
    "only one of two pipelined reads of a %d-byte value runs",
    async (sizeBytes) => {
      const test = await startSpent();
      const [client, other] = [await test.connect(), await test.connect()];
      await other.ask("SETRANGE", "k", String(sizeBytes - 1), "x");
      client.send("GET k", "GET k");
      await client.reply();
      await other.ask("PING");
      expect(test.server.counters.commandsProcessed).toBe(3);
    },
  );
});

it("waiting clients resume in order while time remains, and go to the back of the queue if they must wait again", () => {
  const ends: (() => void)[] = [];
  const turns = new ClientTurns(10, (run) => ends.push(run));
  const ran: string[] = [];
  const spend = (tookMs: number): void => {
    turns.begin(1000);
    turns.end(1000 + tookMs);
    // Time that is spent outside a request, such as in applying log entries, does not count against the budget.
    turns.reach(5000);
  };
  spend(1);
  expect(ends).toEqual([]);
  spend(9);
  for (const [name, tookMs] of Object.entries({ long: 10, a: 6, b: 6, c: 1 })) {
    const client = {
      takeTurn() {
        ran.push(name);
        spend(tookMs);
        if (ran.length === 1) turns.wait(client);
      },
    };
    turns.wait(client);
  }
  const turn = (): string => {
    const { length } = ran;
    ends.shift()!();
    return ran.slice(length).join();
  };
  expect([turn(), turn(), turn(), turn()]).toEqual(["long", "a,b", "c,long", ""]);
  expect([ends, turns.isSpent]).toEqual([[], false]);
});

it.each([
  [1, 10],
  [40, 40],
  [5000, 100],
])(
  "after %d ms of writing to subscribers, the tick after the current one gets a budget of %d ms for requests, and later ticks get the normal budget",
  (tookMs, turnMs) => {
    const ends: (() => void)[] = [];
    const turns = new ClientTurns(10, (run) => ends.push(run));
    const budgetOfTick = (): number => {
      let spentMs = 0;
      for (turns.begin(0); !turns.isSpent;) turns.reach(++spentMs);
      turns.end(spentMs);
      ends.shift()!();
      return spentMs;
    };
    turns.stretch(tookMs);
    expect([budgetOfTick(), budgetOfTick(), budgetOfTick()]).toEqual([10, turnMs, 10]);
  },
);

it("the server reports the time spent writing to subscribers to the scheduler of client requests", async () => {
  const test = await startTestServer();
  const stretch = vi.spyOn(test.server.turns, "stretch");
  const [listener, speaker] = [await test.connect(), await test.connect()];
  await listener.ask("SUBSCRIBE", "news");
  expect(stretch).not.toHaveBeenCalled();
  await speaker.ask("PUBLISH", "news", "x");
  await listener.reply();
  expect(stretch).toHaveBeenCalledOnce();
});
