import { expect, it, vi } from "vitest";
import { lpushx } from "../../../src/engine/commands/list/push-commands.ts";
import { PASSING_WRITE_BYTES } from "../../../src/server/redis/client/client-turns.ts";
import {
  RecentWork,
  UNCERTAIN_MICROSECONDS_MIN,
} from "../../../src/server/monitoring/statistics.ts";
import { request } from "./support/raw-client.ts";
import { startTestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

const WRITE = request("LPUSHX", "list", "0", "x".repeat(100));
const WRITES = 1200;
const PASSING_WRITES = Math.ceil(PASSING_WRITE_BYTES / WRITE.length);

/** Returns a server that has measured earlier writes as taking `tookMs` each, and that applies no further writes. */
async function afterWritesOf(tookMs: number) {
  let nowMs = 1;
  const clock = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  vi.spyOn(lpushx, "run").mockImplementation(({ reply }) => {
    nowMs += tookMs;
    reply.integer(0);
  });
  const test = await startTestServer({ limits: { requestsPerTurnMs: Infinity } });
  const first = await test.connect();
  first.write(WRITE.repeat(200));
  await first.expectBytes(":0\r\n".repeat(200));
  clock.mockRestore();
  const { replica } = test;
  replica.autoCommit = false;
  /** Sends a pipeline, and checks that exactly `takenCount` of its writes are submitted. */
  const load = async (takenCount: number, write = WRITE) => {
    const pendingCount = replica.pending.length + takenCount;
    const client = await test.connect();
    client.write(write.repeat(WRITES));
    await until(() => replica.pending.length >= pendingCount);
    await first.ask("PING");
    expect(replica.pending.length).toBe(pendingCount);
    return client;
  };
  return { server: test.server, replica, load };
}

it("the server submits a whole pipeline of fast writes at once", async () => {
  const { load } = await afterWritesOf(0.002);
  await load(WRITES);
});

const SCRIPT = request("EVAL", "return 1", "0");

it.each([
  ["scripts", SCRIPT],
  ["scripts in transactions", request("MULTI") + SCRIPT + request("EXEC")],
  ["unions", request("SUNIONSTORE", "to", "from")],
])(
  "the server submits only a thousand pipelined %s before the first has run, because they may be slow",
  async (_what, write) => {
    const { load } = await afterWritesOf(0.002);
    await load(1000, write);
  },
);

it("each pipeline of slow writes may use half of the remaining budget for queued work, but can always submit PASSING_WRITE_BYTES of writes", async () => {
  const { server, replica, load } = await afterWritesOf(0.098);
  const leaving = await load(500);
  const others = [await load(250), await load(125), await load(PASSING_WRITES)];
  leaving.socket.resetAndDestroy();
  replica.autoCommit = true;
  replica.commit();
  const replies = ":0\r\n".repeat(WRITES);
  for (const client of others) expect(await client.expectBytes(replies)).toBe(replies);
  await until(() => replica.pending.length === 0);
  expect(server.queuedWork.microseconds).toBe(0);
});

it("one slow measurement barely changes the estimated time per write, and commands that may be slow always get a minimum estimate", () => {
  const work = new RecentWork();
  work.took(1000);
  expect(work.expectedMicroseconds(true)).toBe(4);
  expect(work.expectedMicroseconds(false)).toBe(UNCERTAIN_MICROSECONDS_MIN);
});
