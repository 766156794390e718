/**
 * Sends 10,000 wrong passwords as fast as possible. The cluster must keep its leader and serve all other clients without errors (S25).
 * The benchmarks measure the slowdown.
 */
import { readdirSync } from "node:fs";
import { constants, getPriority } from "node:os";
import { afterAll, beforeAll, expect, it } from "vitest";
import { TestCluster, report, until } from "../../e2e/harness/cluster.ts";
import { RespClient, RespError, type RespValue } from "../../e2e/harness/resp-client.ts";
import { settled } from "../../e2e/load/outcome.ts";
import { Load } from "../../e2e/load/load.ts";

/** More connections than the password hashing queue can hold, so that the node must refuse some attempts at once. */
const CONNECTIONS = 5000;
const ATTEMPTS = 10_000;
/**
 * The number of connections that are opened at a time. It stays below the accept backlog of 511, beyond which the kernel drops
 * connections.
 */
const CONNECTING_MAX = 400;
const TIMEOUT_MS = 900_000;
/** The allowed replies: the password is wrong, or too many are being checked. */
const REFUSAL =
  /^(WRONGPASS invalid username-password pair|ERR too many passwords are being checked)/;

let cluster: TestCluster;
beforeAll(async () => {
  // The iteration count is high enough to keep the hashing thread busy, and low enough for it to finish at its low priority on a
  // busy machine. The disk stall timeout is long because the three nodes share one disk, and a leader whose disk stalls would
  // correctly step down (R50), which is not under test here.
  cluster = await TestCluster.start({
    settings: {
      "password-hash-iterations": "5000",
      "proposal-timeout-ms": "30000",
      "disk-stall-timeout-ms": "30000",
      // The election timeout is long because heartbeats are late even without a flood when other test suites run in parallel.
      "election-timeout-ms": "5000",
    },
  });
  const reply = await cluster.call(0, "ACL", "SETUSER", "victim", "on", ">right", "~*", "+@all");
  expect(reply).toBe("OK");
});
afterAll(async () => {
  await cluster?.close();
});

async function term(node: number): Promise<number> {
  return Number((await cluster.status(node)).get("term"));
}

/** Pipelines all attempts over all connections, and counts the replies by their text. */
async function flood(port: number): Promise<Map<string, number>> {
  const clients: RespClient[] = [];
  while (clients.length < CONNECTIONS) {
    const count = Math.min(CONNECTING_MAX, CONNECTIONS - clients.length);
    const connected = Array.from({ length: count }, () => RespClient.connect(port));
    clients.push(...(await Promise.all(connected)));
  }
  const perClient = ATTEMPTS / CONNECTIONS;
  const pending = clients.flatMap((client, number) =>
    client.pipeline(
      Array.from({ length: perClient }, (_, at) => ["AUTH", "victim", `wrong-${number}-${at}`]),
    ),
  );
  const replies = await Promise.all(pending.map(settled));
  for (const client of clients) client.close();
  const texts = new Map<string, number>();
  for (const reply of replies) {
    const text = textOf(reply);
    texts.set(text, (texts.get(text) ?? 0) + 1);
  }
  return texts;
}

function textOf(reply: RespValue | Error): string {
  if (reply instanceof RespError) return reply.text;
  return reply instanceof Error ? `lost: ${reply.message}` : `no error: ${JSON.stringify(reply)}`;
}

function threadsOfLowestPriority(node: number): number {
  const threads = readdirSync(`/proc/${cluster.pid(node)}/task`).map(Number);
  return threads.filter((thread) => {
    try {
      return getPriority(thread) === constants.priority.PRIORITY_LOW;
    } catch {
      // Ignores a thread that has just exited.
      return false;
    }
  }).length;
}

it.runIf(process.platform === "linux" && getPriority() < constants.priority.PRIORITY_LOW)(
  "password hashing runs at the lowest thread priority only during repeated failed logins",
  async () => {
    const client = await cluster.client(0);
    expect(await client.call("AUTH", "victim", "right")).toBe("OK");
    expect(threadsOfLowestPriority(0)).toBe(0);
    for (const guess of ["a", "b", "c", "d"]) await client.call("AUTH", "victim", guess);
    expect(threadsOfLowestPriority(0)).toBe(1);
    client.close();
    await until("a password is hashed at normal priority again", async () => {
      await cluster.call(0, "ACL", "SETUSER", "other", "resetpass", ">another");
      return threadsOfLowestPriority(0) === 0;
    });
  },
);

it.each([
  ["a follower", async () => ((await cluster.leader()) + 1) % 3],
  ["the leader", () => cluster.leader()],
])(
  "10,000 wrong passwords against %s cause no election and no error for other clients (S25)",
  async (what, find) => {
    const node = await find();
    const before = await term(node);
    const load = new Load(cluster, { name: `flood:${what}`, nodes: [0, 1, 2] });
    await load.start();
    await load.acknowledged(10);
    load.mark();
    const startedAtMs = performance.now();
    const texts = await flood(cluster.nodes[node].port);
    const tookMs = performance.now() - startedAtMs;
    const gapMs = load.longestGapMs();
    await load.acknowledged(1);
    await load.stop();
    const summary = [...texts].map(([text, count]) => `${count} x ${text}`).join("; ");
    report(
      `${ATTEMPTS} wrong passwords against ${what} in ${Math.round(tookMs)} ms: ${summary}; ${load.count("acknowledged")} writes ` +
        `of others meanwhile, longest pause ${Math.round(gapMs)} ms`,
    );
    expect([...texts.keys()].filter((text) => !REFUSAL.test(text))).toEqual([]);
    expect(load.count("refused") + load.count("unknown")).toBe(0);
    for (const other of [0, 1, 2]) expect(await load.violations(other)).toEqual([]);
    expect(await term(node)).toBe(before);
    // The right password still works on every node, including the flooded one.
    for (const each of cluster.nodes) {
      const client = await cluster.client(each.index);
      expect(await client.call("AUTH", "victim", "right")).toBe("OK");
      client.close();
    }
  },
  TIMEOUT_MS,
);
