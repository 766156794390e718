/** Tests requests that wait while their values are read from disk. */
import { describe, expect, it, vi } from "vitest";
import { READ_AHEAD_REQUESTS_MAX } from "../../../src/server/redis/dispatch/cold-request.ts";
import type { StateMachine } from "../../../src/engine/state-machine/state-machine.ts";
import { TestTier } from "../../cluster/replica/tiering/test-tier.ts";
import { startTestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

const MIB = 1024 * 1024;
const CONFIGURATION = { voters: ["a"], votersOutgoing: [], learners: [] };

/**
 * Starts a server with the given keys. The value of each key is a string of the given length that ends with "v" and has been moved
 * to disk.
 */
async function withColdValues(lengths: Readonly<Record<string, number>>) {
  const test = await startTestServer();
  const { replica } = test;
  const { keyspace, settings } = replica;
  const state = {
    keyspace,
    settings,
    timeMs: 0,
    appliedIndex: 0,
    isWithinEntry: false,
    configuration: CONFIGURATION,
  };
  const cold = new TestTier(() => state as unknown as StateMachine);
  replica.coldValues = cold.tier;
  replica.coldReads = () => cold.tiering;
  const other = await test.connect();
  for (const [key, bytes] of Object.entries(lengths)) {
    await other.ask("SETRANGE", key, String(bytes - 1), "v");
  }
  cold.moveToDisk(...Object.keys(lengths));
  const { store } = cold;
  const reading = (count = 1): Promise<void> => until(() => store.pending.length >= count);
  /** Completes the pending disk reads, then makes the server resume the requests that waited for them. */
  const finish = async (): Promise<void> => {
    await reading();
    store.finish();
    test.server.flush();
    cold.tiering.work();
  };
  return {
    test,
    cold,
    other,
    reading,
    finish,
    client: await test.connect({ allowHalfOpen: true }),
  };
}

const V = "$1\r\nv\r\n";
const last = (key: string): string => `GETRANGE ${key} -1 -1`;

describe("a request for a cold value (a value that was moved to disk)", () => {
  it("delays only its own connection, whose replies keep their order and CLIENT REPLY modes", async () => {
    const { cold, client, other, reading, finish } = await withColdValues({ a: 300, b: 300 });
    client.send("SET x 1", "CLIENT REPLY SKIP", last("a"), "APPEND b w", last("a"), "PING");
    await reading();
    expect(await other.ask("STRLEN", "a")).toBe(":300\r\n");
    await finish();
    const replies = `+OK\r\n:301\r\n${V}+PONG\r\n`;
    expect(await client.expectBytes(replies)).toBe(replies);
    expect(cold.tier.blockingReads).toBe(0);
  });

  it("in a transaction waits for the disk at EXEC, not while it is queued", async () => {
    const { cold, client, finish } = await withColdValues({ a: 300 });
    client.send("MULTI", last("a"));
    await client.expectBytes("+OK\r\n+QUEUED\r\n");
    expect(cold.store.readCount).toBe(0);
    client.send("EXEC");
    await finish();
    expect(await client.reply()).toBe(`*1\r\n${V}`);
    expect(cold.tier.blockingReads).toBe(0);
  });

  it("is affected by a write, a CLIENT PAUSE or a revoked permission that arrives while it waits", async () => {
    const { client, other, reading, finish, test } = await withColdValues({
      a: 300,
      b: 300,
      c: 300,
    });
    client.send(last("a"));
    await reading();
    await other.ask("SET", "a", "new");
    await finish();
    expect(await client.reply()).toBe("$1\r\nw\r\n");
    client.send("APPEND b w");
    await reading();
    await other.ask("CLIENT", "PAUSE", "100000", "WRITE");
    await finish();
    await until(() => [...test.server.clients()].some((one) => one.isBlocked));
    await other.ask("CLIENT", "UNPAUSE");
    expect(await client.reply()).toBe(":301\r\n");
    client.send(last("c"));
    await reading();
    await other.ask("ACL", "SETUSER", "default", "-getrange");
    await finish();
    expect(await client.reply()).toMatch(/^-NOPERM/);
  });

  it("needs only one confirmation from the leader and one disk read, even if the value is too large for the cache", async () => {
    const { cold, client, finish, test } = await withColdValues({ large: 2 * MIB });
    await client.ask("FERRITE.CONSISTENCY", "LINEARIZABLE");
    client.send(last("large"));
    await until(() => test.replica.confirmations.length === 1);
    test.replica.confirm();
    await finish();
    expect(await client.reply()).toBe(V);
    expect(cold.tiering.facts()).toMatchObject({ blockingReads: 0, cacheHits: 0, cacheMisses: 1 });
  });

  it("shares one disk read with other clients, and appears once in the statistics and in MONITOR", async () => {
    const { cold, client, other, finish, reading, test } = await withColdValues({ a: 300 });
    const monitor = await test.connect();
    await monitor.ask("MONITOR");
    client.send(last("a"));
    other.send(last("a"));
    await reading();
    expect([await monitor.reply(), await monitor.reply()].join()).toMatch(/GETRANGE[^]*GETRANGE/);
    await finish();
    expect([await client.reply(), await other.reply()]).toEqual([V, V]);
    expect(cold.tiering.facts()).toMatchObject({ cacheHits: 1, cacheMisses: 1 });
    expect(await client.ask("INFO", "commandstats")).toContain("cmdstat_getrange:calls=2,");
    expect(await monitor.reply()).toContain("INFO");
  });

  it("gets IOERR if the file of its own value is missing, but not if the missing file belongs to a later pipelined request", async () => {
    const { cold, client, finish } = await withColdValues({ a: 300, lost: 300 });
    cold.store.files.delete(2);
    client.send(last("a"), "APPEND lost w", "DEL lost");
    await finish();
    expect(await client.reply()).toBe(V);
    await finish();
    expect(await client.reply()).toMatch(/^-IOERR/);
    expect(await client.reply()).toBe(":1\r\n");
  });

  it("does not pass its disk read error on to the next request if the request itself is denied with NOPERM", async () => {
    const { cold, client, other, reading, finish } = await withColdValues({ lost: 300, b: 300 });
    cold.store.files.delete(1);
    client.send("GET lost");
    await reading();
    await other.ask("ACL", "SETUSER", "default", "-get");
    await finish();
    expect(await client.reply()).toMatch(/^-NOPERM/);
    client.send(last("b"));
    void finish();
    expect(await client.reply()).toBe(V);
  });

  it("releases the memory that was reserved for its value when its client disconnects", async () => {
    const { cold, client, other, reading, test } = await withColdValues({ large: MIB, b: 300 });
    const id = (await client.ask("CLIENT", "ID")).slice(1, -2);
    client.send(last("large"));
    await reading();
    await other.ask("CLIENT", "KILL", "ID", id);
    await until(() => [...test.server.clients()].length === 1);
    cold.store.finish();
    expect(cold.tiering.loadKeys(["b"], true, () => undefined)).not.toBeNull();
    expect(cold.store.pending).toHaveLength(1);
  });

  it.each(["its client has half-closed", "the server is stopping"])(
    "gets its reply although %s",
    async (event) => {
      const { client, reading, finish, test } = await withColdValues({ a: 300 });
      client.send(last("a"));
      await reading();
      if (event === "its client has half-closed") {
        client.socket.end();
        await (await test.connect()).ask("PING");
      } else void test.server.stop({ lastCallMs: 0, lastAnswersMs: 60_000, partingMs: 0 });
      await finish();
      expect(await client.reply()).toBe(V);
    },
  );

  it("counts once towards a rate limit", async () => {
    const { client, other, finish } = await withColdValues({ a: 300 });
    await other.ask("ACL", "SETUSER", "slow", "on", "nopass", "+@all", "~*", "ops-per-sec=2");
    await client.ask("AUTH", "slow", "any");
    client.send(last("a"), "PING", "PING");
    await finish();
    expect(await client.expectBytes(`${V}+PONG\r\n`)).toBe(`${V}+PONG\r\n`);
    expect(await client.reply()).toMatch(/^-ERR this user may run 2 commands/);
  });

  it("is tracked for client-side caching if CLIENT CACHING preceded it", async () => {
    const { client, other, finish } = await withColdValues({ a: 300 });
    await client.ask("HELLO", "3");
    await client.ask("CLIENT", "TRACKING", "ON", "OPTIN");
    await client.ask("CLIENT", "CACHING", "YES");
    client.send(last("a"));
    await finish();
    expect(await client.reply()).toBe(V);
    await other.ask("DEL", "a");
    expect(await client.reply()).toContain("invalidate");
  });

  it("reads the values of later pipelined requests ahead, up to a limit of requests and of bytes", async () => {
    const keys = Array.from({ length: READ_AHEAD_REQUESTS_MAX + 2 }, (_, at) => `k${at}`);
    const lengths = Object.fromEntries(keys.map((key) => [key, 300]));
    const { cold, client, reading, finish } = await withColdValues({ ...lengths, large: 300_000 });
    client.send(...keys.map(last), last("large"));
    await finish();
    await reading();
    // The first batch of disk reads covers the first request and READ_AHEAD_REQUESTS_MAX more. The second batch reads the last
    // small value, but not the large value, which exceeds the byte limit.
    expect(cold.store.readCount).toBe(1 + READ_AHEAD_REQUESTS_MAX + 1);
  });

  it("does not delay a lease read of a single key that the unapplied log entries cannot change", async () => {
    const { cold, client, test } = await withColdValues({ a: 300 });
    const { replica } = test;
    await client.ask("SET", "hot", "1");
    await client.ask("FERRITE.CONSISTENCY", "LEASE");
    replica.readsNow = () => false;
    const asked = vi
      .spyOn(cold.tiering, "isUnchangedSinceApply")
      .mockImplementation((key) => key === "hot");
    expect(await client.ask("GET", "hot")).toBe("$1\r\n1\r\n");
    for (const line of ["GET missing", "MGET hot hot"]) {
      client.send("GET hot", line);
      await until(() => replica.confirmations.length === 1);
      replica.confirm();
      expect([await client.reply(), await client.reply()]).toHaveLength(2);
    }
    expect(asked).toHaveBeenCalledWith("hot", false);
    expect(asked).toHaveBeenCalledWith("missing", true);
  });

  it("does not read a cold hash from disk for EXISTS merely to check whether its fields have expired", async () => {
    const { cold, client, test } = await withColdValues({});
    const { replica } = test;
    await client.ask("HSET", "cold", "f", "v");
    await client.ask("HSET", "expiring", "f", "v");
    await client.ask("HEXPIRE", "expiring", "100", "FIELDS", "1", "f");
    cold.moveToDisk("cold");
    replica.agreedMs = replica.nowMs++;
    replica.readsNow = () => true;
    await client.ask("FERRITE.CONSISTENCY", "LEASE");
    expect(await client.ask("EXISTS", "cold")).toBe(":1\r\n");
    expect(cold.tier.blockingReads).toBe(0);
  });
});
