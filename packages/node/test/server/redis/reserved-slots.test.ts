/**
 * Tests maxclients-reserved: an administrator can connect when all ordinary slots are in use, and other clients cannot keep a
 * reserved slot.
 */
import { describe, expect, it } from "vitest";
import { networkListener } from "./support/network-listener.ts";
import type { RawClient } from "./support/raw-client.ts";
import { startTestServer, type TestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

const OK = "+OK\r\n";
const FULL = "-ERR max number of clients reached\r\n";

/** A server with maxclients 2 and two connected clients. */
async function full(
  config: NonNullable<Parameters<typeof startTestServer>[0]>["config"] = {},
): Promise<TestServer> {
  const test = await startTestServer({
    config: { maxClients: 2, maxClientsReserved: 3, ...config },
  });
  for (let count = 1; count <= 2; count++) {
    await test.connect();
    await until(() => test.server.clientCount === count);
  }
  return test;
}

describe("When maxclients clients are connected", () => {
  it("an administrator can still connect, inspect clients and raise the limit", async () => {
    const test = await full();
    const admin = await test.connect();
    expect(await admin.ask("CLIENT", "LIST")).toContain("cmd=client|list");
    const info = await admin.ask("INFO", "clients");
    expect(info).toContain("connected_clients:3\r\n");
    expect(info).toContain("reserved_clients:1\r\n");
    test.change({ maxClients: 10 });
    expect(await admin.ask("SET", "k", "v")).toBe(OK);
    expect(test.server.reservedClientCount).toBe(0);
  });

  it("a new client that accesses keys is refused and closed, and the refusal is counted and audited", async () => {
    const test = await full();
    const client = await test.connect();
    client.send("PING", "GET k", "PING");
    expect(await client.rest()).toBe(`+PONG\r\n${FULL}`);
    expect(test.server.counters.rejectedConnections).toBe(1);
    expect(test.access.events).toMatchObject([{ action: "connection.refused.max-clients" }]);
    const writer = await test.connect();
    expect(await writer.ask("SET", "k", "v")).toBe(FULL);
    await until(() => test.server.clientCount === 2);
    expect(test.replica.keyspace.size).toBe(0);
  });

  it("new clients evict silent clients from the reserved slots, so the number of reserved slots is never exceeded", async () => {
    const test = await full();
    const silent: RawClient[] = [];
    for (let count = 1; count <= 20; count++) {
      silent.push(await test.connect());
      await until(() => test.server.counters.connectionsReceived === 2 + count);
      expect(test.server.clientCount).toBeLessThanOrEqual(2 + 3);
    }
    expect(await silent[0].rest()).toBe(FULL);
    const admin = await test.connect();
    expect(await admin.ask("CONFIG", "GET", "nothing")).toBe("*0\r\n");
  });

  it("a client in a reserved slot is not evicted once it has run an admin command", async () => {
    const test = await full();
    const admins = [await test.connect(), await test.connect(), await test.connect()];
    for (const admin of admins) expect(await admin.ask("CLIENT", "LIST")).toMatch(/^\$/);
    const next = await test.connect();
    expect(await next.rest()).toBe(FULL);
    for (const admin of admins) expect(await admin.ask("PING")).toBe("+PONG\r\n");
  });

  it("a client in a reserved slot moves to an ordinary slot as soon as another client disconnects", async () => {
    const test = await full();
    const client = await test.connect();
    expect(await client.ask("PING")).toBe("+PONG\r\n");
    test.clients[0].destroy();
    await until(() => test.server.clientCount === 2);
    expect(await client.ask("SET", "k", "v")).toBe(OK);
    const next = await test.connect();
    expect(await next.ask("GET", "k")).toBe(FULL);
  });

  it("a flood of remote clients does not take the reserved slots of local clients", async () => {
    const test = await full({ protectedMode: false });
    const fromNetwork = await networkListener(test);
    const admin = await test.connect();
    expect(await admin.ask("PING")).toBe("+PONG\r\n");
    for (let count = 1; count <= 10; count++) await fromNetwork();
    await until(() => test.server.counters.connectionsReceived === 13);
    expect(test.server.clientCount).toBe(2 + 1 + 3);
    expect(await admin.ask("CLIENT", "LIST")).toMatch(/^\$/);
    const remote = await fromNetwork();
    expect(await remote.ask("CONFIG", "GET", "nothing")).toBe("*0\r\n");
  });

  it("a client in a reserved slot can log in, and is closed if it does not do so within auth-timeout-ms", async () => {
    const test = await full({ requirepass: "secret", authTimeoutMs: 500 });
    const admin = await test.connect();
    expect(await admin.ask("AUTH", "secret")).toBe(OK);
    await admin.ask("ACL", "SETUSER", "shop", "on", ">pw", "~*", "+@read");
    const shop = await test.connect();
    expect(await shop.ask("AUTH", "shop", "pw")).toBe(OK);
    expect(await shop.ask("CLIENT", "LIST")).toMatch(/^-NOPERM /);
    expect(await shop.ask("GET", "k")).toBe(FULL);
    const unauthenticated = await test.connect();
    await until(() => test.server.counters.connectionsReceived === 5);
    test.clock.time += 501;
    expect(await unauthenticated.rest()).toBe("");
    expect(await admin.ask("PING")).toBe("+PONG\r\n");
  });

  it("protected mode and the limit on unauthenticated clients apply to reserved slots too", async () => {
    const test = await full();
    const fromNetwork = await networkListener(test);
    expect(await (await fromNetwork()).rest()).toMatch(/^-DENIED /);
    const local = await test.connect();
    await local.ask("ACL", "SETUSER", "admin", "on", ">pw", "+@all", "~*");
    test.change({ unauthenticatedClientsMax: 1 });
    const unauthenticated = await fromNetwork();
    await until(() => test.server.clientCount === 4);
    expect(await (await fromNetwork()).rest()).toBe(
      "-ERR max number of clients that have not logged in reached\r\n",
    );
    expect(await unauthenticated.ask("AUTH", "admin", "pw")).toBe(OK);
    expect(await unauthenticated.ask("CLIENT", "LIST")).toMatch(/^\$/);
  });

  it("and maxclients-reserved is 0, every new client is refused at once", async () => {
    const test = await full({ maxClientsReserved: 0 });
    expect(await (await test.connect()).rest()).toBe(FULL);
  });
});
