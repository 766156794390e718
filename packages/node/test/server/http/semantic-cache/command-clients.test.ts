/** Tests the internal clients that run commands for HTTP requests. They have no socket, and many requests share one. */
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { CacheCaller } from "../../../../src/server/http/semantic-cache/semantic-cache-backend.ts";
import {
  COMMAND_CLIENT_LIMITS,
  CommandClients,
} from "../../../../src/server/http/console/command-clients.ts";
import { TimeOrderedIds } from "../../../../src/server/http/semantic-cache/time-ordered-id.ts";
import { semanticCacheBackend } from "../../../../src/app/startup/wiring/http-backends.ts";
import { startTestServer, type TestServer } from "../../redis/support/test-server.ts";

let resp: TestServer;
let clients: CommandClients;
beforeEach(async () => {
  resp = await startTestServer();
  clients = new CommandClients(semanticCacheBackend(resp.server));
});
afterEach(() => vi.useRealTimers());

function caller(name: string): CacheCaller {
  const ends = { address: "127.0.0.1:5", localAddress: "127.0.0.1:6", origin: "loopback" } as const;
  return { name, rights: { kind: "user", user: "default" }, from: { ends, isTls: false } };
}

describe("the internal client of a token", () => {
  it("pipelines many commands, and returns their replies in order", async () => {
    resp.replica.autoCommit = false;
    const client = clients.of(caller("a"), "writes");
    expect(clients.of(caller("a"), "writes")).toBe(client);
    // A session's first read is linearizable, so it would wait for the uncommitted write before it. This GET gets that first read
    // out of the way.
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

  it("does not delay reads behind writes", async () => {
    resp.replica.autoCommit = false;
    const write = clients.of(caller("a"), "writes").ask(["SET", "k", "v"]);
    expect(await clients.of(caller("a"), "reads").ask(["GET", "k"])).toEqual({ kind: "nil" });
    resp.replica.commit();
    await write;
  });

  it("loses no commands under backpressure", async () => {
    resp.replica.autoCommit = false;
    const client = clients.of(caller("a"), "writes");
    const value = Buffer.alloc(700_000, "x");
    // The first commands reach the in-flight limit, and the rest wait.
    const answers = Array.from({ length: 60 }, () => client.ask(["SET", "k", value]));
    while (resp.replica.pending.length > 0) {
      resp.replica.commit();
      await new Promise((resolve) => setImmediate(resolve));
    }
    expect(new Set((await Promise.all(answers)).map(({ kind }) => kind))).toEqual(
      new Set(["status"]),
    );
  });

  it("fails its pending commands when the node closes it, and is replaced by a new client", async () => {
    resp.replica.autoCommit = false;
    const client = clients.of(caller("a"), "writes");
    const write = client.ask(["SET", "k", "v"]);
    const read = clients.of(caller("a"), "reads").ask(["WAIT", "1", "0"]);
    for (const view of resp.server.clients()) view.close(false);
    // The write gets status 504, because it may or may not have been applied.
    await expect(write).rejects.toMatchObject({ statusCode: 504 });
    await expect(read).rejects.toMatchObject({ statusCode: 503 });
    await expect(client.ask(["SET", "k", "v"])).rejects.toMatchObject({ statusCode: 503 });
    expect(clients.of(caller("a"), "writes")).not.toBe(client);
  });

  it("is closed when it is idle or evicted, but an evicted client first receives its pending replies", async () => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    const idle = clients.of(caller("idle"), "reads");
    vi.advanceTimersByTime(COMMAND_CLIENT_LIMITS.idleMs);
    expect(idle.isGone).toBe(true);
    vi.useRealTimers();
    resp.change({ maxClients: 400 });
    resp.replica.autoCommit = false;
    const first = clients.of(caller("first"), "writes");
    const answer = first.ask(["SET", "k", "v"]);
    for (let count = 0; count < COMMAND_CLIENT_LIMITS.clientsMin; count++) {
      clients.of(caller(`t${count}`), "reads");
    }
    expect(first.isGone).toBe(false);
    resp.replica.commit();
    expect((await answer).kind).toBe("status");
    expect(first.isGone).toBe(true);
  });

  it("is kept for later requests until the internal clients exceed a quarter of maxclients, when the oldest is evicted", () => {
    resp.change({ maxClients: 1200 });
    const fleet = Array.from({ length: 300 }, (_, at) => clients.of(caller(`t${at}`), "reads"));
    expect(fleet.filter((client) => client.isGone)).toEqual([]);
    clients.of(caller("one more"), "reads");
    expect(fleet.filter((client) => client.isGone)).toEqual([fleet[0]]);
  });

  it("is refused like any client when the node has reached maxclients", () => {
    resp.change({ maxClients: 0, maxClientsReserved: 0 });
    expect(() => clients.of(caller("a"), "reads")).toThrow("no more clients");
  });
});

it("entry IDs are UUIDs that sort in creation order, even if the clock goes back", () => {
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
