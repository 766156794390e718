/** Client-side caching: which invalidations clients get, and in which order. */
import { describe, expect, it } from "vitest";
import type { Connection } from "../../../src/server/redis/connection/connection.ts";
import { OVERDUE_KEYS_MAX } from "../../../src/server/tracking/tracking.ts";
import type { RawClient } from "../redis/support/raw-client.ts";
import { startTestServer, type TestServer } from "../redis/support/test-server.ts";

async function tracker(test: TestServer, ...options: string[]): Promise<RawClient> {
  const client = await test.connect();
  await client.ask("HELLO", "3");
  expect(await client.ask("CLIENT", "TRACKING", "ON", ...options)).toBe("+OK\r\n");
  return client;
}

function invalidate(...keys: string[]): string {
  const list = keys.map((key) => `$${key.length}\r\n${key}\r\n`).join("");
  return `>2\r\n$10\r\ninvalidate\r\n*${keys.length}\r\n${list}`;
}

async function expectNext(client: RawClient, expected: string): Promise<void> {
  expect(await client.expectBytes(expected)).toBe(expected);
}

it("a change sends one invalidation to the clients that have read the key", async () => {
  const test = await startTestServer();
  const writer = await test.connect();
  const reader = await tracker(test);
  await writer.ask("SET", "b", "1");
  await reader.ask("MGET", "a", "b");
  await writer.ask("SET", "a", "1");
  await writer.ask("SET", "a", "2");
  await writer.ask("SET", "c", "1");
  await writer.ask("DEL", "b", "none");
  await expectNext(reader, invalidate("a") + invalidate("b"));
  expect(await reader.ask("GET", "a")).toBe("$1\r\n2\r\n");
});

it("a client gets the invalidation before it reads the new value", async () => {
  const test = await startTestServer();
  const writer = await test.connect();
  const reader = await tracker(test);
  await reader.ask("GET", "k");
  test.replica.autoCommit = false;
  // Both writes are applied in one batch, and the read runs after them.
  writer.send("SET k 1");
  await expect.poll(() => test.replica.pending.length).toBe(1);
  reader.send("SET x 1", "GET k");
  await expect.poll(() => test.replica.pending.length).toBe(2);
  test.replica.commit();
  await expectNext(reader, `${invalidate("k")}+OK\r\n$1\r\n1\r\n`);
});

it("a client gets the reply to its own write before the invalidation, and no invalidation with NOLOOP", async () => {
  const test = await startTestServer();
  const client = await tracker(test);
  client.send("GET k", "SET k 1", "GET k", "FLUSHALL", "PING");
  await expectNext(client, `_\r\n+OK\r\n${invalidate("k")}$1\r\n1\r\n`);
  await expectNext(client, "+OK\r\n>2\r\n$10\r\ninvalidate\r\n_\r\n+PONG\r\n");
  const quiet = await tracker(test, "NOLOOP");
  quiet.send("GET k", "SET k 1", "PING");
  await expectNext(quiet, "_\r\n+OK\r\n+PONG\r\n");
  quiet.send("RPUSH l a b", "LLEN l", "BLPOP l 0", "PING");
  await expectNext(quiet, ":2\r\n:2\r\n*2\r\n$1\r\nl\r\n$1\r\na\r\n+PONG\r\n");
});

describe.each([[[]], [["BCAST"]]])(
  "with the tracking options %j, a key that has expired but has not been removed yet",
  (mode) => {
    const NIL = "$-1\r\n";

    /** A server, a plain client, and a tracking client that has cached the reply to `read` after `writes`. */
    async function caching(writes: readonly string[], read: string) {
      const test = await startTestServer();
      const other = await test.connect();
      for (const write of writes) await other.ask(...write.split(" "));
      const cacher = await tracker(test, ...mode);
      await cacher.ask(...read.split(" "));
      return { test, other, cacher };
    }

    /** Checks that exactly `expected` has been pushed to the client so far. */
    async function expectPushed(client: RawClient, expected: string): Promise<void> {
      client.send("PING");
      await expectNext(client, `${expected}+PONG\r\n`);
    }

    it.each([
      [["GET", "k"], NIL],
      [["EXISTS", "k"], ":0\r\n"],
      [["SET", "k", "2", "XX"], NIL],
      [["EVAL", "return redis.call('GET', 'k')", "0"], NIL],
    ])("is invalidated when the command %j finds that it has expired", async (words, reply) => {
      const { test, other, cacher } = await caching(["SET k 1 PX 100"], "GET k");
      test.replica.nowMs += 101;
      expect(await other.ask(...words)).toBe(reply);
      await expectPushed(cacher, invalidate("k"));
    });

    it("is invalidated by the first read but not by later reads, and again when it is overwritten or expires a second time", async () => {
      const { test, other, cacher } = await caching(["SET k 1 PX 100"], "GET k");
      for (let time = 0; time < 2; time++) {
        test.replica.nowMs += 101;
        await other.ask("GET", "k");
        await expectPushed(cacher, invalidate("k"));
        await cacher.ask("GET", "k");
        await other.ask("GET", "k");
        await expectPushed(cacher, "");
        await other.ask("SET", "k", "2", "PX", "100");
        await expectPushed(cacher, invalidate("k"));
        await cacher.ask("GET", "k");
      }
    });

    it("is invalidated for each expired field of a hash", async () => {
      const writes = [
        "HSET h a 1 b 1 c 1",
        "HPEXPIRE h 100 FIELDS 1 a",
        "HPEXPIRE h 200 FIELDS 1 b",
      ];
      const { test, other, cacher } = await caching(writes, "HGETALL h");
      for (const field of ["a", "b"]) {
        test.replica.nowMs += 101;
        expect(await other.ask("HGET", "h", field)).toBe(NIL);
        await expectPushed(cacher, invalidate("h"));
        await cacher.ask("HGETALL", "h");
      }
    });

    it("is invalidated more than once if the server must remember more than OVERDUE_KEYS_MAX such keys", async () => {
      const { test, other, cacher } = await caching(["SET k 1 PX 100"], "GET k");
      const fill = `for i = 1, ${OVERDUE_KEYS_MAX} do redis.call('SET', i, 1, 'PX', 100) end`;
      await cacher.ask("CLIENT", "TRACKING", "OFF");
      await other.ask("EVAL", fill, "0");
      await cacher.ask(
        "CLIENT",
        "TRACKING",
        "ON",
        ...mode.flatMap((word) => [word, "PREFIX", "k"]),
      );
      test.replica.nowMs += 101;
      await other.ask("GET", "k");
      await expectPushed(cacher, mode.length > 0 ? invalidate("k") : "");
      await cacher.ask("GET", "k");
      const keys = Array.from({ length: OVERDUE_KEYS_MAX }, (_, at) => `${at + 1}`);
      expect(await other.ask("EXISTS", ...keys, "k")).toBe(":0\r\n");
      await expectPushed(cacher, invalidate("k"));
    });
  },
);

it("BCAST prefixes also cover keys that the client never read, with one sorted invalidation per batch of applied writes", async () => {
  const test = await startTestServer();
  const writer = await test.connect();
  const client = await tracker(test, "BCAST", "PREFIX", "user:", "PREFIX", "item:", "NOLOOP");
  await writer.ask("MSET", "user:2", "a", "other", "b", "user:1", "c");
  await expectNext(client, invalidate("user:1", "user:2"));
  client.send("SET user:3 x", "PING");
  await expectNext(client, "+OK\r\n+PONG\r\n");
  expect(await client.ask("CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", "user:1")).toBe(
    "-ERR Prefix 'user:1' overlaps with an existing prefix 'user:'. Prefixes for a single client must not overlap.\r\n",
  );
  expect(await client.ask("CLIENT", "TRACKING", "OFF")).toBe("+OK\r\n");
  await writer.ask("SET", "user:1", "d");
  expect(await client.ask("PING")).toBe("+PONG\r\n");
  expect(test.server.keyEvents.listens).toBe(false);
});

it("the error for overlapping prefixes names the first overlapping pair among 30,000 prefixes", async () => {
  const test = await startTestServer();
  const client = await test.connect();
  const apart = Array.from({ length: 30_000 }, (_, at) => `${at}:`);
  const words = [...apart, "ab", "z", "abc", "a", "z"].flatMap((prefix) => ["PREFIX", prefix]);
  client.send(["CLIENT", "TRACKING", "ON", "BCAST", ...words].join(" "));
  await expectNext(
    client,
    "-ERR Prefix 'ab' overlaps with another provided prefix 'abc'. Prefixes for a single client must not overlap.\r\n",
  );
});

it("OPTIN tracks only the command after CLIENT CACHING YES, and OPTOUT tracks all commands except the one after CLIENT CACHING NO", async () => {
  const test = await startTestServer();
  const writer = await test.connect();
  const chooser = await tracker(test, "OPTIN");
  chooser.send("GET a", "CLIENT CACHING YES", "GET b", "GET c");
  await expectNext(chooser, "_\r\n+OK\r\n_\r\n_\r\n");
  const refuser = await tracker(test, "OPTOUT");
  refuser.send("GET a", "CLIENT CACHING NO", "GET b", "GET c");
  await expectNext(refuser, "_\r\n+OK\r\n_\r\n_\r\n");
  await writer.ask("MSET", "a", "1", "b", "1", "c", "1");
  await expectNext(chooser, invalidate("b"));
  await expectNext(refuser, invalidate("a") + invalidate("c"));
});

it("CLIENT CACHING applies to a whole transaction, or to one request even if it is refused", async () => {
  const test = await startTestServer();
  const writer = await test.connect();
  const client = await tracker(test, "OPTIN");
  const ok = "+OK\r\n";
  const queued = "+QUEUED\r\n";
  const caching = "CLIENT CACHING YES";
  client.send(caching, "MULTI", "GET a", "GET b", "EXEC", "GET c");
  await expectNext(client, `${ok}${ok}${queued}${queued}*2\r\n_\r\n_\r\n_\r\n`);
  client.send(caching, "MULTI", "GET d", "SET x 1", "GET e", "EXEC", "GET c");
  await expectNext(client, `${ok}${ok}${queued}${queued}${queued}*3\r\n_\r\n${ok}_\r\n_\r\n`);
  await writer.ask("MSET", "a", "1", "b", "1", "c", "1", "d", "1", "e", "1");
  await expectNext(client, ["a", "b", "d", "e"].map((key) => invalidate(key)).join(""));
  for (const other of ["GET", "NOSUCH", "EXEC", "BLPOP none 0.001"]) {
    await client.ask("CLIENT", "CACHING", "YES");
    await client.ask(...other.split(" "));
    expect(await client.ask("GET", "c")).toBe("$1\r\n1\r\n");
  }
  client.send(caching, "MULTI", "DISCARD", "GET c");
  await expectNext(client, `${ok}${ok}${ok}$1\r\n1\r\n`);
  await writer.ask("SET", "c", "2");
  expect(await client.ask("PING")).toBe("+PONG\r\n");
});

it("tracking covers the keys that a script reads, not those that it declares or writes", async () => {
  const test = await startTestServer();
  const writer = await test.connect();
  const client = await tracker(test);
  await client.ask("EVAL", "return redis.call('SET', 'x', '1')", "2", "a", "b");
  await client.ask("EVAL_RO", "return redis.call('PING')", "1", "c");
  await client.ask("EVAL", "return redis.call('GET', 'x')", "2", "d", "e", "f");
  await writer.ask("MSET", ...["a", "b", "c", "d", "e", "f", "x"].flatMap((key) => [key, "2"]));
  expect(await client.ask("PING")).toBe(invalidate("x"));
  await expectNext(client, "+PONG\r\n");
});

it("REDIRECT sends invalidations to a RESP2 subscriber, and notifies the tracking client when that subscriber is gone", async () => {
  const test = await startTestServer();
  const listener = await test.connect();
  const id = /\d+/.exec(await listener.ask("CLIENT", "ID"))![0];
  await listener.ask("SUBSCRIBE", "__redis__:invalidate");
  const reader = await test.connect();
  await reader.ask("CLIENT", "TRACKING", "ON", "REDIRECT", id);
  expect(await reader.ask("CLIENT", "GETREDIR")).toBe(`:${id}\r\n`);
  await reader.ask("GET", "k");
  const writer = await test.connect();
  await writer.ask("SET", "k", "1");
  const head = "*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n";
  await expectNext(listener, `${head}*1\r\n$1\r\nk\r\n`);
  await writer.ask("FLUSHALL");
  await expectNext(listener, `${head}$-1\r\n`);
  await reader.ask("GET", "k");
  await listener.ask("QUIT");
  await expect.poll(() => test.server.clientById(Number(id))).toBeUndefined();
  await writer.ask("SET", "k", "2");
  expect(await reader.ask("CLIENT", "TRACKINGINFO")).toContain("broken_redirect");
  await reader.ask("HELLO", "3");
  await reader.ask("GET", "k");
  await writer.ask("SET", "k", "3");
  await expectNext(reader, `>2\r\n$21\r\ntracking-redir-broken\r\n:${id}\r\n`);
});

it("a redirected invalidation is sent before the tracking client's next reply", async () => {
  const test = await startTestServer();
  const listener = await tracker(test);
  const id = /\d+/.exec(await listener.ask("CLIENT", "ID"))![0];
  const reader = await test.connect();
  await reader.ask("CLIENT", "TRACKING", "ON", "REDIRECT", id);
  await reader.ask("GET", "k");
  const order: string[] = [];
  for (const client of test.server.clients() as Iterable<Connection>) {
    for (const way of ["flush", "sendNotifications"] as const) {
      const send = client[way].bind(client);
      client[way] = () => {
        if (client.outputBufferBytes() > 0) order.push(String(client.id));
        send();
      };
    }
  }
  test.replica.autoCommit = false;
  // The reader's reply is the first output of this batch of writes, and its later GET sees the writer's change. The invalidation
  // must still be sent first.
  reader.send("SET x 1");
  await expect.poll(() => test.replica.pending.length).toBe(1);
  const writer = await test.connect();
  writer.send("SET k 1");
  await expect.poll(() => test.replica.pending.length).toBe(2);
  reader.send("SET y 1", "GET k");
  await expect.poll(() => test.replica.pending.length).toBe(3);
  test.replica.commit();
  await expectNext(reader, "+OK\r\n+OK\r\n$1\r\n1\r\n");
  await expectNext(listener, invalidate("k"));
  expect(order[0]).toBe(id);
});

it("the oldest tracked keys are invalidated once there are more than tracking-table-max-keys", async () => {
  const test = await startTestServer({ config: { trackingKeysMax: 2 } });
  const client = await tracker(test);
  client.send("GET a", "GET b", "GET c", "GET d", "PING");
  await expectNext(client, `_\r\n_\r\n_\r\n${invalidate("a")}_\r\n${invalidate("b")}+PONG\r\n`);
  expect(test.server.tracking.keys.keyCount).toBe(2);
  test.change({ trackingKeysMax: 1 });
  await expectNext(client, invalidate("c"));
});

it("INFO and CLIENT LIST show tracking clients", async () => {
  const test = await startTestServer();
  const client = await tracker(test, "BCAST");
  const list = await client.ask("CLIENT", "LIST");
  expect(list).toContain(" flags=tB ");
  expect(list).toContain(" redir=0 ");
  expect(await client.ask("INFO", "everything")).toContain("tracking_clients:1\r\n");
  client.destroy();
  await expect.poll(() => test.server.tracking.clients.size).toBe(0);
});
