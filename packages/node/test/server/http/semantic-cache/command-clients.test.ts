/** Clients without a socket that many requests share. */
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { CacheCaller } from "../../../../src/server/http/semantic-cache/semantic-cache-backend.ts";
import {
  COMMAND_CLIENT_LIMITS,
  CommandClients,
} from "../../../../src/server/http/console/command-clients.ts";
import { TimeOrderedIds } from "../../../../src/server/http/semantic-cache/time-ordered-id.ts";
import { semanticCacheBackend } from "../../../../src/app/startup/wiring/semantic-cache-backend.ts";
import { startTestServer, type TestServer } from "../../redis/support/test-server.ts";

let resp: TestServer;
let clients: CommandClients;
beforeEach(async () => {
  resp = await startTestServer();
  clients = new CommandClients(semanticCacheBackend(resp.server));
});
afterEach(() => vi.useRealTimers());

function asker(name: string): CacheCaller {
  const ends = { address: "127.0.0.1:5", localAddress: "127.0.0.1:6", origin: "loopback" } as const;
  return { name, rights: { kind: "user", user: "default" }, from: { ends, isTls: false } };
}

describe("the client of a token", () => {
  it("has many commands under way at once, and answers in their order", async () => {
    resp.replica.autoCommit = false;
    const client = clients.of(asker("a"), "writes");
    expect(clients.of(asker("a"), "writes")).toBe(client);
    // The first read of a session is linearizable, so it would wait for the write before it.
    await client.ask(["GET", "k"]);
    const values = Array.from({ length: 100 }, (_, at) => String(at));
    const answers = values.flatMap((value) => [
      client.ask(["SET", "k", value]),
      client.ask(["GET", "k"]),
    ]);
    expect(resp.replica.pending).toHaveLength(100);
    resp.replica.commit();
    const got = (await Promise.all(answers)).filter(({ kind }) => kind === "string");
    expect(got.map((reply) => (reply as { readonly text: string }).text)).toEqual(values);
  });

  it("is not held up by writes when it reads", async () => {
    resp.replica.autoCommit = false;
    const write = clients.of(asker("a"), "writes").ask(["SET", "k", "v"]);
    expect(await clients.of(asker("a"), "reads").ask(["GET", "k"])).toEqual({ kind: "nil" });
    resp.replica.commit();
    await write;
  });

  it("says more than the server wants to hear at once, and loses none of it", async () => {
    resp.replica.autoCommit = false;
    const client = clients.of(asker("a"), "writes");
    const value = Buffer.alloc(700_000, "x");
    // The first ones fill what may be in flight; the rest waits.
    const answers = Array.from({ length: 60 }, () => client.ask(["SET", "k", value]));
    while (resp.replica.pending.length > 0) {
      resp.replica.commit();
      await new Promise((resolve) => setImmediate(resolve));
    }
    expect(new Set((await Promise.all(answers)).map(({ kind }) => kind))).toEqual(
      new Set(["status"]),
    );
  });

  it("is another one when the node has closed it, and what it was asked fails", async () => {
    resp.replica.autoCommit = false;
    const client = clients.of(asker("a"), "writes");
    const write = client.ask(["SET", "k", "v"]);
    const read = clients.of(asker("a"), "reads").ask(["WAIT", "1", "0"]);
    for (const view of resp.server.clients()) view.close(false);
    // Nobody knows whether it was done.
    await expect(write).rejects.toMatchObject({ statusCode: 504 });
    await expect(read).rejects.toMatchObject({ statusCode: 503 });
    await expect(client.ask(["SET", "k", "v"])).rejects.toMatchObject({ statusCode: 503 });
    expect(clients.of(asker("a"), "writes")).not.toBe(client);
  });

  it("ends when nobody has asked for a while, or others need its place, but not before it has answered", async () => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    const idle = clients.of(asker("idle"), "reads");
    vi.advanceTimersByTime(COMMAND_CLIENT_LIMITS.idleMs);
    expect(idle.isGone).toBe(true);
    vi.useRealTimers();
    resp.change({ maxClients: 400 });
    resp.replica.autoCommit = false;
    const first = clients.of(asker("first"), "writes");
    const answer = first.ask(["SET", "k", "v"]);
    for (let count = 0; count < COMMAND_CLIENT_LIMITS.clientsMin; count++) {
      clients.of(asker(`t${count}`), "reads");
    }
    expect(first.isGone).toBe(false);
    resp.replica.commit();
    expect((await answer).kind).toBe("status");
    expect(first.isGone).toBe(true);
  });

  it("stays while others take less than a quarter of maxclients: a fleet does not log in with each request", () => {
    resp.change({ maxClients: 1200 });
    const fleet = Array.from({ length: 300 }, (_, at) => clients.of(asker(`t${at}`), "reads"));
    expect(fleet.filter((client) => client.isGone)).toEqual([]);
    clients.of(asker("one more"), "reads");
    expect(fleet.filter((client) => client.isGone)).toEqual([fleet[0]]);
  });

  it("is refused like any client when the node is full", () => {
    resp.change({ maxClients: 0, maxClientsReserved: 0 });
    expect(() => clients.of(asker("a"), "reads")).toThrow("no more clients");
  });
});

it("ids are UUIDs in the order of their making, also when the clock goes back", () => {
  let nowMs = 1_700_000_000_000;
  const ids = new TimeOrderedIds(() => nowMs);
  const made = Array.from({ length: 10_000 }, (_, at) => {
    if (at === 5000) nowMs -= 60_000;
    return ids.next();
  });
  expect(made).toEqual(made.toSorted());
  expect(new Set(made).size).toBe(made.length);
  const form = /^[\da-f]{8}-[\da-f]{4}-7[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/;
  expect(made.filter((id) => !form.test(id))).toEqual([]);
});
