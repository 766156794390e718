/** Redlock: one at a time, through any node, also while the leader dies. */
import { Redlock, type Lock } from "@sesamecare-oss/redlock";
import { Redis } from "ioredis";
import { afterAll, expect, test } from "vitest";
import { eventually } from "./eventually.ts";
import { useServers } from "./servers.ts";

const servers = useServers();
const PROGRAMS = 6;
const TURNS = 25;
/** Longer than the node of somebody who has the lock is away: what he has asked for comes late, and has to be his turn still. */
const LOCKED_MS = 40_000;
/** Of a lock that is kept by making it longer in time: on a busy machine that may come seconds late. */
const SHORT_MS = 4000;

const clients: Redis[] = [];
afterAll(() => {
  for (const client of clients) client.disconnect();
});

function connect(node: number): Redis {
  // By default it gives up on a node that is away for ten seconds, which a start on a busy machine may take.
  const client = new Redis({
    port: servers.port(node),
    host: "127.0.0.1",
    maxRetriesPerRequest: null,
  });
  client.on("error", () => undefined);
  clients.push(client);
  return client;
}

/** Reads, waits and writes: two who do that at once lose a turn. */
async function count(client: Redis): Promise<void> {
  const seen = Number((await client.get("turns")) ?? 0);
  await new Promise((resolve) => setTimeout(resolve, 1));
  await client.set("turns", seen + 1);
}

/**
 * A release whose answer has died with its node is sent again by ioredis, and finds the lock gone. Redlock takes that for a
 * failure, and would try as often as it tries to get a lock.
 * True when the lock was found gone.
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

test("a lock keeps all others out", async () => {
  const programs = Array.from({ length: PROGRAMS }, async (_, program) => {
    const client = connect(program);
    const locks = new Redlock([client], { retryCount: 20_000, retryDelay: 10, retryJitter: 10 });
    locks.on("error", () => undefined);
    let foundGone = 0;
    for (let turn = 0; turn < TURNS; turn++) {
      const lock = await locks.acquire(["lock:turns"], LOCKED_MS);
      await count(client);
      if (await release(locks, lock, client)) foundGone++;
    }
    // One leader dies, and with it one answer at most.
    expect(foundGone).toBeLessThanOrEqual(1);
  });
  await Promise.all([...programs, servers.loseLeader()]);
  const reader = connect(1);
  // A node that just came back may be a moment behind.
  await eventually(
    "no turn is lost",
    async () => (await reader.get("turns")) === String(PROGRAMS * TURNS),
  );
});

test("a lock that takes longer is kept, and a lost one is told", async () => {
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
