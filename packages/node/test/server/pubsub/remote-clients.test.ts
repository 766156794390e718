/** Tests the commands that cover the clients and key accesses of other nodes. */
import { describe, expect, it } from "vitest";
import { RELEASED_LEVEL } from "../../../src/engine/feature-level.ts";
import { SHARD_BATCH_TIMEOUT_MS } from "../../../src/server/pubsub/limits.ts";
import {
  CLIENT_FIELD_BYTES_MAX,
  CLIENT_PAGE_BYTES,
  CLIENT_QUERY_IDS_MAX,
  CLIENT_QUERY_TIMEOUT_MS,
} from "../../../src/server/pubsub/remote-clients.ts";
import { USAGE_KEY_BYTES_MAX } from "../../../src/server/redis/dispatch/key-usage.ts";
import {
  REDIRECT_LEASE_TICKS,
  REDIRECT_QUEUE_BYTES_MAX,
  REDIRECT_SILENCE_TICKS,
} from "../../../src/server/tracking/redirects.ts";
import type { RawClient } from "../redis/support/raw-client.ts";
import { startTestServer, type TestServer } from "../redis/support/test-server.ts";
import { testTransports, type TestPubSubTransport } from "./support/test-transports.ts";

const NO_TARGET = "-ERR The client ID you want redirect to does not exist\r\n";

interface Node {
  readonly test: TestServer;
  readonly post: TestPubSubTransport;
  readonly client: RawClient;
}

/** The IDs of the first node begin at 101, and those of the second at 201. */
function startNodes(count = 2): Promise<Node[]> {
  return Promise.all(
    testTransports(count).map(async (post, index) => {
      let lastId = 100 * (index + 1);
      const test = await startTestServer({ messages: post, nextClientId: () => ++lastId });
      const client = await test.connect();
      await client.ask("PING");
      return { test, post, client };
    }),
  );
}

async function connect({ test }: Node, ...commands: string[]): Promise<RawClient> {
  const client = await test.connect();
  for (const command of commands) await client.ask(...command.split(" "));
  return client;
}

async function listed({ client }: Node, ...filter: string[]): Promise<number[]> {
  const list = await client.ask("CLIENT", "LIST", ...filter);
  return Array.from(list.matchAll(/^id=(\d+)/gm), ([, id]) => Number(id));
}

/** Runs the maintenance of the nodes, and lets them exchange the resulting requests. */
async function tick(nodes: readonly Node[], count: number): Promise<void> {
  for (let done = 0; done < count; done++) {
    for (const { test } of nodes) test.server.runMaintenance();
    for (let turn = 0; turn < 4; turn++) await new Promise((resolve) => setImmediate(resolve));
  }
}

describe("CLIENT LIST", () => {
  it("covers all nodes with each filter, and keeps its place in a pipeline", async () => {
    const [one, two, three] = await startNodes(3);
    await connect(two, "SUBSCRIBE c");
    expect(new Set(await listed(one))).toEqual(new Set([101, 201, 202, 301]));
    expect(await listed(three, "TYPE", "pubsub")).toEqual([202]);
    expect(await listed(one, "ID", "301", "9", "101", "202")).toEqual([301, 101, 202]);
    const unknown = Array.from({ length: CLIENT_QUERY_IDS_MAX }, () => "9");
    expect(await listed(one, "ID", ...unknown, "202")).toEqual([202]);
    one.client.send("CLIENT LIST ID 201", "PING");
    expect(await one.client.reply()).toContain("id=201 ");
    expect(await one.client.reply()).toBe("+PONG\r\n");
  });

  it("fetches several pages, and truncates a very long name", async () => {
    const [one, two] = await startNodes();
    const count = (2 * CLIENT_PAGE_BYTES) / CLIENT_FIELD_BYTES_MAX + 1;
    const name = "n".repeat(CLIENT_FIELD_BYTES_MAX);
    for (let at = 0; at < count; at++) await connect(two, `CLIENT SETNAME ${name}`);
    const list = await one.client.ask("CLIENT", "LIST");
    const shown = `name=${name}`.slice(0, CLIENT_FIELD_BYTES_MAX);
    expect(list.split(` ${shown} age=`)).toHaveLength(count + 1);
  });

  it("omits a disconnected or stalled node, and includes it as soon as it is back", async () => {
    const [one, two, three] = await startNodes(3);
    one.post.breakWith(three.post);
    two.post.isPaused = true;
    const list = listed(one);
    await expect.poll(() => one.test.server.connected.byId.get(101)!.waitsInCommand).toBe(true);
    one.test.clock.time += CLIENT_QUERY_TIMEOUT_MS + 1;
    expect(await list).toEqual([101]);
    two.post.isPaused = false;
    expect(await listed(one)).toEqual([201, 101]);
  });

  it("asks no other node during a rolling upgrade", async () => {
    const [one] = await startNodes();
    one.test.replica.membership.level = RELEASED_LEVEL;
    expect(await listed(one)).toEqual([101]);
    expect(await one.client.ask("CLIENT", "TRACKING", "ON", "REDIRECT", "201")).toBe(NO_TARGET);
  });
});

describe("CLIENT UNBLOCK", () => {
  it("reports whether the client of another node was blocked", async () => {
    const [one, two] = await startNodes();
    expect(await one.client.ask("CLIENT", "UNBLOCK", "201")).toBe(":0\r\n");
    expect(await one.client.ask("CLIENT", "UNBLOCK", "9")).toBe(":0\r\n");
    two.client.send("WAIT 5 0");
    await expect.poll(() => two.test.server.clientById(201)!.isBlocked).toBe(true);
    expect(await one.client.ask("CLIENT", "UNBLOCK", "201", "ERROR")).toBe(":1\r\n");
    expect(await two.client.reply()).toMatch(/^-UNBLOCKED/);
  });

  it("fails if the client's node does not report the outcome", async () => {
    const [one, two] = await startNodes();
    const asked = Promise.withResolvers<void>();
    two.test.server.connected.byId.get(201)!.deferCommand(
      () => undefined,
      () => asked.resolve(),
    );
    one.client.send("CLIENT UNBLOCK 201");
    await asked.promise;
    one.test.clock.time += SHARD_BATCH_TIMEOUT_MS + 1;
    expect(await one.client.reply()).toMatch(/^-UNKNOWNOUTCOME/);
  });
});

describe("CLIENT TRACKING with REDIRECT to another node", () => {
  const push = (key: string): string => `>2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\n${key}\r\n`;

  /** The client of the first node has read `k`, and that of the second is its target. */
  async function redirected(...options: string[]): Promise<Node[]> {
    const nodes = await startNodes();
    for (const { client } of nodes) await client.ask("HELLO", "3");
    const [{ client }] = nodes;
    expect(await client.ask("CLIENT", "TRACKING", "ON", "REDIRECT", "201", ...options)).toBe(
      "+OK\r\n",
    );
    await client.ask("GET", "k");
    return nodes;
  }

  it("checks the target before the other options, as Redis does", async () => {
    const [{ client }] = await startNodes();
    const track = (id: string) => client.ask("CLIENT", "TRACKING", "ON", "REDIRECT", id, "x");
    expect(await track("9")).toBe(NO_TARGET);
    expect(await track("201")).toBe("-ERR syntax error\r\n");
  });

  it("reaches a RESP2 subscriber with binary keys", async () => {
    const [one, two] = await startNodes();
    await two.client.ask("SUBSCRIBE", "__redis__:invalidate");
    const reader = await connect(one, "CLIENT TRACKING ON REDIRECT 201", "GET é\x00");
    await reader.ask("SET", "é\x00", "1");
    expect(await two.client.reply()).toBe(
      "*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n*1\r\n$3\r\n\xc3\xa9\x00\r\n",
    );
  });

  it("honours BCAST, PREFIX and NOLOOP", async () => {
    const [one, two] = await redirected("BCAST", "PREFIX", "a", "PREFIX", "b", "NOLOOP");
    await one.client.ask("SET", "a", "1");
    await connect(one, "SET c 1", "SET b 1");
    expect(await two.client.reply()).toBe(push("b"));
  });

  it("resends an invalidation after a short interruption of the link", async () => {
    const nodes = await redirected();
    const [one, two] = nodes;
    one.post.breakWith(two.post);
    await connect(one, "SET k 1");
    await tick(nodes, 2);
    one.post.reconnect(two.post);
    expect(await two.client.reply()).toBe(push("k"));
  });

  it(`invalidates all keys instead of more than ${REDIRECT_QUEUE_BYTES_MAX} queued bytes`, async () => {
    const [one, two] = await redirected("BCAST");
    await one.client.ask("SET", "k".repeat(REDIRECT_QUEUE_BYTES_MAX), "1");
    expect(await two.client.reply()).toBe(">2\r\n$10\r\ninvalidate\r\n_\r\n");
  });

  it("closes the target in a partition, and then reports the redirect as broken", async () => {
    const nodes = await redirected();
    const [one, two] = nodes;
    one.post.breakWith(two.post);
    await connect(one, "SET k 1");
    await tick(nodes, REDIRECT_LEASE_TICKS);
    expect(await two.client.rest()).toBe("");
    await tick(nodes, REDIRECT_SILENCE_TICKS);
    expect(await one.client.reply()).toBe(">2\r\n$21\r\ntracking-redir-broken\r\n:201\r\n");
  });

  it("closes the target when the tracking client's node shuts down", async () => {
    const [one, two] = await redirected();
    await one.test.stop();
    expect(await two.client.rest()).toBe("");
  });

  it("keeps the target open while the redirect is idle, and after the tracking client has left", async () => {
    const nodes = await redirected();
    const [one, two] = nodes;
    await tick(nodes, 2 * REDIRECT_SILENCE_TICKS);
    one.client.send("SET k 1", "QUIT");
    expect(await two.client.reply()).toBe(push("k"));
    await tick(nodes, 2 * REDIRECT_SILENCE_TICKS);
    expect(await two.client.ask("PING")).toBe("+PONG\r\n");
  });

  it("notifies the tracking client that its target is gone", async () => {
    const [one, two] = await redirected();
    await two.client.ask("QUIT");
    await connect(one, "SET k 1");
    expect(await one.client.reply()).toBe(">2\r\n$21\r\ntracking-redir-broken\r\n:201\r\n");
    expect(await one.client.ask("CLIENT", "TRACKINGINFO")).toContain("broken_redirect");
  });
});

it.each([
  ["counts the reads at other nodes", 1, ":0\r\n"],
  [
    `covers one node for a key beyond ${USAGE_KEY_BYTES_MAX} bytes`,
    USAGE_KEY_BYTES_MAX + 1,
    ":1000\r\n",
  ],
])("OBJECT IDLETIME %s", async (_what, length, expected) => {
  const nodes = await startNodes();
  const [one, two] = nodes;
  const key = "k".repeat(length);
  for (const { client, test } of nodes) {
    await client.ask("SET", key, "1");
    test.replica.nowMs += 1_000_000;
  }
  expect(await one.client.ask("OBJECT", "IDLETIME", key)).toBe(":1000\r\n");
  await two.client.ask("GET", key);
  expect(await one.client.ask("OBJECT", "IDLETIME", key)).toBe(expected);
  expect(await one.client.ask("OBJECT", "IDLETIME", "none")).toBe("$-1\r\n");
  expect(await one.client.ask("OBJECT", "FREQ", key)).toMatch(/^-ERR An LFU/);
});
