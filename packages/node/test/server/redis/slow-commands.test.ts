/** Tests that a client with a slow command, such as an AUTH that waits for a password hash, is not treated as a blocked client. */
import { describe, expect, it, vi } from "vitest";
import type { NodeConfig } from "../../../src/config/node-config.ts";
import { networkListener } from "./support/network-listener.ts";
import { startTestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

const REPLIES = "+OK\r\n:1\r\n";

/** Connects a remote client that sends AUTH and then INCR. Its password check does not finish until the test calls `release`. */
async function loggingIn(config: Partial<NodeConfig> = {}, password = "secret") {
  const test = await startTestServer({ config: { requirepass: "secret", ...config } });
  const release = test.access.hashing.hold();
  const connect = await networkListener(test);
  const admitted = vi.spyOn(test.server.acceptor, "admit");
  const client = await connect();
  client.send(`AUTH ${password}`, "INCR n");
  await until(() => test.server.counters.netInputBytes > 0);
  const halfClose = (): Promise<void> =>
    new Promise((resolve) => {
      admitted.mock.calls[0][0].on("end", resolve);
      client.socket.end();
    });
  return { test, client, connect, release, halfClose };
}

describe("a client whose password is being checked", () => {
  it("is not shown as blocked", async () => {
    const { test } = await loggingIn();
    expect([...test.server.clients()].map(({ isBlocked }) => isBlocked)).toEqual([false]);
  });

  it("is served after it has half-closed, while other clients connect", async () => {
    const { client, connect, release, halfClose } = await loggingIn();
    await halfClose();
    expect(await (await connect()).ask("GET", "n")).toMatch(/^-NOAUTH/);
    release();
    expect(await client.rest()).toBe(REPLIES);
  });

  it("gets WRONGPASS after it has half-closed, and its next command does not run", async () => {
    const { test, client, release, halfClose } = await loggingIn({}, "wrong");
    await halfClose();
    release();
    expect(await client.rest()).toMatch(/^-WRONGPASS .*\r\n-NOAUTH .*\r\n$/);
    expect(test.replica.keyspace.size).toBe(0);
  });

  it("is served by a stopping server", async () => {
    const { test, client, release } = await loggingIn();
    const stopped = test.server.stop({
      lastCallMs: 0,
      get lastAnswersMs() {
        setImmediate(release);
        return 60_000;
      },
      partingMs: 0,
    });
    expect(await client.rest()).toBe(REPLIES);
    await stopped;
  });

  it.each([{ unauthenticatedClientsMax: 1 }, { maxClients: 1, maxClientsReserved: 0 }])(
    "is closed in favour of a new client once it has half-closed, under the limit %o",
    async (limit) => {
      const { test, client, connect, release, halfClose } = await loggingIn(limit);
      expect(await (await connect()).rest()).toMatch(/^-ERR max number of clients/);
      await halfClose();
      const next = await connect();
      expect(await next.ask("GET", "n")).toMatch(/^-NOAUTH/);
      expect(await client.rest()).toBe("");
      release();
      expect(await next.ask("AUTH", "secret")).toBe("+OK\r\n");
      expect(test.replica.keyspace.size).toBe(0);
    },
  );
});

it.each([
  ["on", "$3\r\njob\r\n"],
  ["off", ""],
])(
  'a blocked client that half-closes before its user is set to "%s" receives %j',
  async (rule, expected) => {
    const test = await startTestServer();
    const [administrator, worker] = [await test.connect(), await test.connect()];
    await administrator.ask("RPUSH", "jobs", "job");
    await administrator.ask("ACL", "SETUSER", "worker", "on", "nopass", "+@all", "~*");
    await worker.ask("AUTH", "worker", "any");
    test.replica.autoCommit = false;
    worker.send("BRPOPLPUSH jobs taken 0");
    await until(() => test.replica.pending.length === 1);
    worker.socket.end();
    await until(() => ![...test.server.clients()].some(({ isBlocked }) => isBlocked));
    expect(await administrator.ask("ACL", "SETUSER", "worker", rule)).toBe("+OK\r\n");
    test.replica.commit();
    expect(await worker.rest()).toBe(expected);
  },
);
