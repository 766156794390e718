/**
 * Tests reads of keys that have expired by the node's clock, but not yet by the log time, which is the timestamp of the last
 * applied Raft entry.
 */
import { expect, it } from "vitest";
import { startTestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

const NIL = "$-1\r\n";
const VALUE = "$1\r\nv\r\n";
const READ_ONLY = "return(redis.call('GET',KEYS[1]))";

/**
 * Sets up the key `k` and the field `f` of `h` to expire 100 ms after the log time, and sets the node's clock 1 ms past that
 * expiry. Reads need no leader confirmation, except of the time.
 */
async function expiring(...level: readonly string[]) {
  const test = await startTestServer();
  const { replica } = test;
  const writer = await test.connect();
  await writer.ask("SET", "k", "v", "PX", "100");
  await writer.ask("SET", "later", "v", "PX", "1000");
  await writer.ask("HSET", "h", "f", "v", "g", "v");
  await writer.ask("HPEXPIRE", "h", "100", "FIELDS", "1", "f");
  await writer.ask("SCRIPT", "LOAD", READ_ONLY);
  const agreedMs = replica.nowMs;
  replica.agreedMs = agreedMs;
  replica.nowMs += 101;
  replica.readsNow = () => true;
  const reader = await test.connect();
  await reader.ask("FERRITE.CONSISTENCY", ...level);

  /** Removes the expiry times, with writes whose timestamps are before the expiry. */
  const renew = async (): Promise<void> => {
    replica.nowMs -= 2;
    expect(await writer.ask("PERSIST", "k")).toBe(":1\r\n");
    expect(await writer.ask("HPERSIST", "h", "FIELDS", "1", "f")).toBe("*1\r\n:1\r\n");
    replica.nowMs += 2;
  };
  const waits = (): Promise<void> => until(() => replica.timeConfirmations.length === 1);
  const confirm = (errorText: string | null, atMs: number = replica.nowMs): void => {
    replica.agreedMs = atMs;
    replica.timeConfirmations.pop()!(errorText);
  };
  return { replica, reader, agreedMs, renew, waits, confirm };
}

const READS = [
  { requests: ["GET k"], before: "" },
  { requests: ["MGET later k"], before: `*2\r\n${VALUE}` },
  { requests: ["HGET h f"], before: "" },
  { requests: [`EVAL_RO ${READ_ONLY} 1 k`], before: "" },
  { requests: ["MULTI", "GET k", "EXEC"], before: "+OK\r\n+QUEUED\r\n*1\r\n" },
];

it.each(READS)(
  "$requests finds a value whose expiry was removed by a write with a timestamp before the expiry time",
  async ({ requests, before }) => {
    const { reader, renew, waits, confirm } = await expiring("linearizable");
    reader.send(...requests);
    await waits();
    await renew();
    confirm(null);
    expect(await reader.expectBytes(before + VALUE)).toBe(before + VALUE);
  },
);

it.each(READS)(
  "$requests does not find the value once the log time has passed its expiry time",
  async ({ requests, before }) => {
    const { reader, waits, confirm } = await expiring("lease");
    reader.send(...requests);
    await waits();
    confirm(null);
    expect(await reader.expectBytes(before + NIL)).toBe(before + NIL);
  },
);

it.each(READS)(
  "$requests waits once for the log time to advance, and then uses the log time even if it is still behind the node's clock",
  async (read) => {
    const { reader, agreedMs, waits, confirm } = await expiring("linearizable");
    reader.send(...read.requests);
    await waits();
    confirm(null, agreedMs + 1);
    expect(await reader.expectBytes(read.before + VALUE)).toBe(read.before + VALUE);
    await reader.ask("FERRITE.CONSISTENCY", "session");
    expect(await reader.ask("GET", "k")).toBe(NIL);
  },
);

it("a read is refused if the leader does not confirm the time", async () => {
  const { reader, agreedMs, waits, confirm } = await expiring("lease");
  reader.send("GET k");
  await waits();
  confirm("CLUSTERDOWN no", agreedMs);
  expect(await reader.reply()).toBe("-CLUSTERDOWN no\r\n");
  expect(await reader.ask("GET", "later")).toBe(VALUE);
});

it("reads do not wait if their key has not expired by the node's clock, or has also expired by the log time", async () => {
  const { replica, reader } = await expiring("linearizable");
  expect(await reader.ask("MGET", "later", "none")).toBe(`*2\r\n${VALUE}${NIL}`);
  replica.agreedMs = replica.nowMs;
  expect(await reader.ask("GET", "k")).toBe(NIL);
  expect(await reader.ask("HGET", "h", "f")).toBe(NIL);
});

it.each([[["session"]], [["local"]], [["bounded", "500"]]])(
  "a read at the consistency level %j decides expiry by the node's clock",
  async (level) => {
    const { reader } = await expiring(...level);
    expect(await reader.ask("GET", "k")).toBe(NIL);
  },
);
