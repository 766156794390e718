/** An application behind a load balancer, with connections to different nodes. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { until, type TestCluster } from "../harness/cluster.ts";
import { acquireSharedCluster, releaseSharedCluster } from "../harness/shared-cluster.ts";
import type { RespClient } from "../harness/resp-client.ts";

const NODES = [0, 1, 2];
/**
 * The number of connections per node. It exceeds the number that any node has accepted before, so simple per-node counters would
 * produce colliding client IDs.
 */
const CONNECTIONS = 20;
const ELEMENTS = Array.from({ length: 2000 }, (_, index) => `element:${index}`);

let cluster: TestCluster;
/** The connections to each node, indexed by node. */
let clients: RespClient[][];
beforeAll(async () => {
  cluster = await acquireSharedCluster();
  clients = await Promise.all(
    NODES.map((node) =>
      Promise.all(Array.from({ length: CONNECTIONS }, () => cluster.client(node))),
    ),
  );
});
afterAll(async () => {
  for (const client of clients?.flat() ?? []) client.close();
  await releaseSharedCluster();
});

it("CLIENT LIST at any node shows each connection of all nodes once, under its own ID", async () => {
  const all = clients.flat();
  const ids = await Promise.all(all.map((client) => client.call("CLIENT", "ID")));
  for (const [at, client] of all.entries()) await client.call("CLIENT", "SETNAME", `worker-${at}`);
  expect(new Set(ids).size).toBe(all.length);
  for (const [client] of clients) {
    const list = (await client.call("CLIENT", "LIST")) as string;
    const workers = Array.from(
      list.matchAll(/^id=(\d+) .* name=worker-(\d+) /gm),
      (found) => [Number(found[2]), Number(found[1])] as const,
    );
    expect(workers.toSorted(([one], [other]) => one - other)).toEqual([...ids.entries()]);
  }
});

it("CLIENT UNBLOCK ends a blocking pop at another node, which then takes no element", async () => {
  const [[admin], [worker]] = clients;
  const id = `${(await worker.call("CLIENT", "ID")) as number}`;
  const pop = worker.call("BLPOP", "jobs", "0");
  await until("it is unblocked", async () => (await admin.call("CLIENT", "UNBLOCK", id)) === 1);
  await admin.call("RPUSH", "jobs", "a");
  expect(await pop).toBeNull();
  expect(await admin.call("LLEN", "jobs")).toBe(1);
});

it("OBJECT IDLETIME counts a read at another node", async () => {
  const [[cleaner], [reader]] = clients;
  await cleaner.call("SET", "session", "1");
  const idleTime = async () => (await cleaner.call("OBJECT", "IDLETIME", "session")) as number;
  await until("the key is idle", async () => (await idleTime()) >= 3);
  await reader.call("GET", "session");
  expect(await idleTime()).toBeLessThan(3);
});

it.each([
  { fill: ["MSET", ...ELEMENTS.flatMap((key) => [key, "1"])], scan: ["SCAN"] },
  { fill: ["HSET", "h", ...ELEMENTS.flatMap((field) => [field, "1"])], scan: ["HSCAN", "h"] },
  { fill: ["SADD", "s", ...ELEMENTS], scan: ["SSCAN", "s"] },
  { fill: ["ZADD", "z", ...ELEMENTS.flatMap((member) => ["1", member])], scan: ["ZSCAN", "z"] },
])(
  "an iteration with $scan.0 returns every element even if each call goes to a different node",
  async ({ fill, scan }) => {
    const inTurn = clients.map(([client]) => client);
    await inTurn[0].call(...fill);
    for (const client of inTurn) await client.call("FERRITE.CONSISTENCY", "linearizable");
    const seen: string[] = [];
    let cursor = "0";
    for (const turn of ELEMENTS.keys()) {
      const reply = await inTurn[turn % inTurn.length].call(...scan, cursor, "COUNT", "50");
      const [next, found] = reply as [string, string[]];
      seen.push(...found);
      cursor = next;
      if (cursor === "0") break;
    }
    expect(seen.filter((name) => name.startsWith("element:")).toSorted()).toEqual(
      ELEMENTS.toSorted(),
    );
  },
);
