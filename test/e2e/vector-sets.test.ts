/** Three nodes have the same vector sets after one catches up from a snapshot, and after all are killed and restarted. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { TestCluster, until } from "./harness/cluster.ts";
import { RespError, type RespValue } from "./harness/resp-client.ts";

const ELEMENTS = 300;
const ROUNDS = 20;
const DIMENSIONS = 24;
const TIMEOUT_MS = 600_000;
const NODES = [0, 1, 2];

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start({
    settings: {
      "log-segment-bytes": "1mb",
      "snapshot-log-bytes": "64kb",
      "log-cache-bytes": "1mb",
    },
  });
  await cluster.newestLevel();
});
afterAll(async () => {
  await cluster?.close();
});

function vectorOf(element: number): readonly string[] {
  const numbers = Array.from({ length: DIMENSIONS }, (_, at) => Math.sin((at + 1) * (element + 1)));
  return ["VALUES", `${DIMENSIONS}`, ...numbers.map(String)];
}

async function writeThrough(node: number, from: number): Promise<void> {
  const client = await cluster.client(node);
  const commands = Array.from({ length: ELEMENTS }, (_, at) => {
    const element = from + at;
    if (element % 7 === 0) return ["VREM", "set", `element ${element - 3}`];
    const attribute = ["SETATTR", `{"n":${element}}`];
    return ["VADD", "set", ...vectorOf(element % 250), `element ${element % 400}`, ...attribute];
  });
  for (const reply of await Promise.all(client.pipeline(commands))) {
    if (reply instanceof RespError) throw new Error(reply.text);
  }
  client.close();
}

async function snapshotBytesSent(node: number): Promise<number> {
  return Number((await cluster.info(node, "raft")).get("raft_snapshot_bytes_sent"));
}

/** A node's replies to queries that cover all observable state of the set. */
async function repliesOf(node: number): Promise<readonly RespValue[]> {
  const search = ["VSIM", "set", ...vectorOf(5), "COUNT", "1000", "WITHSCORES", "WITHATTRIBS"];
  return [
    await cluster.call(node, ...search),
    await cluster.call(node, "VINFO", "set"),
    await cluster.call(node, "VRANGE", "set", "-", "+"),
    await cluster.call(node, "VSIM", "set", ...vectorOf(9), "FILTER", ".n > 5000", "TRUTH"),
  ];
}

/** Polls each node until it has caught up and returns the expected replies. */
async function expectEverywhere(expected: readonly RespValue[]): Promise<void> {
  expect((expected[2] as readonly RespValue[]).length).toBeGreaterThan(200);
  for (const node of NODES) {
    await expect.poll(() => repliesOf(node), { timeout: 100_000, interval: 100 }).toEqual(expected);
  }
}

it(
  "vector sets are equal on all nodes after one node catches up from a snapshot, and after all nodes are killed and restarted",
  async () => {
    await writeThrough(0, 0);
    await expectEverywhere(await repliesOf(0));
    const away = ((await cluster.leader()) + 1) % NODES.length;
    await cluster.end(away, "SIGKILL");
    const there = (away + 1) % NODES.length;
    // Write more than the Raft log retains, so that the killed node needs a snapshot to catch up.
    for (let round = 1; round < ROUNDS; round++) await writeThrough(there, round * ELEMENTS);
    cluster.spawn(away);
    await cluster.ready(away);
    await until("the restarted node was sent a snapshot", async () => {
      const sent = await Promise.all(NODES.map(snapshotBytesSent));
      return sent.some((bytes) => bytes > 0);
    });
    const before = await repliesOf(there);
    await expectEverywhere(before);
    await Promise.all(NODES.map((node) => cluster.end(node, "SIGKILL")));
    for (const node of NODES) cluster.spawn(node);
    await Promise.all(NODES.map((node) => cluster.ready(node)));
    await expectEverywhere(before);
  },
  TIMEOUT_MS,
);
