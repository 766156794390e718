/** An application behind a load balancer, with connections to different nodes. */
import { afterAll, beforeAll, expect, it } from "vitest";
import type { TestCluster } from "../harness/cluster.ts";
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

it("a client ID from another node never matches a local connection", async () => {
  const [here] = clients[0];
  for (const there of clients.slice(1).flat()) {
    const id = `${(await there.call("CLIENT", "ID")) as number}`;
    expect(await here.call("CLIENT", "TRACKING", "ON", "REDIRECT", id)).toMatchObject({
      text: "ERR The client ID you want redirect to does not exist",
    });
    expect(await here.call("CLIENT", "LIST", "ID", id)).toBe("");
  }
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
