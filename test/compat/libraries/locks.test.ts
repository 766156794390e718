/** Redlock provides mutual exclusion through any node, even while the leader is killed. */
import { Redlock, type Lock } from "@sesamecare-oss/redlock";
import { Redis } from "ioredis";
import { afterAll, expect, test } from "vitest";
import { eventually } from "./eventually.ts";
import { useServers } from "./servers.ts";

const servers = useServers();
const PROGRAMS = 6;
const TURNS = 25;
/**
 * The lock's TTL. It exceeds the downtime of the lock holder's node, so that the holder's delayed requests still run under the
 * lock.
 */
const LOCKED_MS = 40_000;
/**
 * The TTL of a lock that is extended automatically. It is several seconds long, because an extension may be that late on a busy
 * machine.
 */
const SHORT_MS = 4000;

const clients: Redis[] = [];
afterAll(() => {
  for (const client of clients) client.disconnect();
});

function connect(node: number): Redis {
  // Retry requests without limit. By default, ioredis gives up after ten seconds, and restarting a node on a busy machine may take
  // that long.
  const client = new Redis({
    port: servers.port(node),
    host: "127.0.0.1",
    maxRetriesPerRequest: null,
  });
  client.on("error", () => undefined);
  clients.push(client);
  return client;
}

/** A non-atomic increment, which loses an update if two clients run it at once. */
async function count(client: Redis): Promise<void> {
  const seen = Number((await client.get("turns")) ?? 0);
  await new Promise((resolve) => setTimeout(resolve, 1));
  await client.set("turns", seen + 1);
}

/**
 * Releases the lock, and returns whether it was already gone. If a node is killed before it replies to a release, ioredis resends
 * the request and finds no lock. Redlock would treat that as a failure and retry thousands of times, so its retries are turned off
 * here.
 */
async function release(locks: Redlock, lock: Lock, client: Redis): Promise<boolean> {
  let wasGone = false;
  await eventually("the lock is released", () =>
    locks.release(lock, { retryCount: 0 }).then(
      () => true,
      async () => (wasGone = (await client.get(lock.resources[0])) !== lock.value),
    ),
  );
  return wasGone;
}

test("a Redlock lock excludes all other clients, even while the leader is killed", async () => {
  const programs = Array.from({ length: PROGRAMS }, async (_, program) => {
    const client = connect(program);
    const locks = new Redlock([client], { retryCount: 20_000, retryDelay: 10, retryJitter: 10 });
    locks.on("error", () => undefined);
    let foundGone = 0;
    for (let turn = 0; turn < TURNS; turn++) {
      const lock = await locks.acquire(["lock:turns"], LOCKED_MS);
      await count(client);
      // An increment that is lost after the lock has expired would not be the cluster's fault.
      expect(Date.now(), "the holder's node was down for longer than the lock lasts").toBeLessThan(
        lock.expiration,
      );
      if (await release(locks, lock, client)) foundGone++;
    }
    // The leader is killed only once, so each client loses at most one reply to a release.
    expect(foundGone).toBeLessThanOrEqual(1);
  });
  await Promise.all([...programs, servers.loseLeader()]);
  const reader = connect(1);
  // Retry, because a node that has just restarted may lag slightly.
  await eventually(
    "no increment is lost",
    async () => (await reader.get("turns")) === String(PROGRAMS * TURNS),
  );
});

test("Redlock extends a lock automatically during long work, and fails to extend a lock that was deleted", async () => {
  const client = connect(2);
  const locks = new Redlock([client], { retryCount: 0, automaticExtensionThreshold: 3000 });
  const other = new Redlock([connect(0)], { retryCount: 0 });
  const result = await locks.using(["lock:long"], SHORT_MS, async () => {
    await new Promise((resolve) => setTimeout(resolve, SHORT_MS + 1000));
    await expect(other.acquire(["lock:long"], SHORT_MS)).rejects.toThrow(/quorum|locked/);
    return "kept";
  });
  expect(result).toBe("kept");
  const lock = await other.acquire(["lock:long"], SHORT_MS);
  await client.del("lock:long");
  await expect(lock.extend(SHORT_MS)).rejects.toThrow(/quorum|extend/);
});
