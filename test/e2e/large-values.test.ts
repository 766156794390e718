/**
 * Writes a value of the maximum size (proto-max-bulk-len) through a follower and through the leader. The value travels between
 * nodes as one fragmented frame and is stored as one log record. Elections are reported but do not fail the test, because a busy
 * machine can cause them too. peers/large-frames.test.ts checks that heartbeats overtake such a frame.
 */
import { afterAll, beforeAll, expect, it } from "vitest";
import { TestCluster, report, until } from "./harness/cluster.ts";
import { RespClient } from "./harness/resp-client.ts";

const MEBIBYTE = 1024 * 1024;
const VALUE_BYTES = 64 * MEBIBYTE;

let cluster: TestCluster;
/** All nodes, the leader first. */
let order: readonly number[];
beforeAll(async () => {
  cluster = await TestCluster.start({
    settings: {
      // The write may be slow, because all three nodes sync their copies to one disk, which other tests use too.
      "proposal-timeout-ms": "120000",
    },
  });
  const leader = await cluster.leader();
  order = [leader, (leader + 1) % 3, (leader + 2) % 3];
});
afterAll(async () => {
  await cluster?.close();
});

/** The number of frames that a node has received from its peers. */
async function receivedFrames(index: number): Promise<number> {
  const response = await fetch(`http://127.0.0.1:${cluster.nodes[index].httpPort}/metrics`);
  const line = /^ferrite_peer_received_frames_total (\d+)$/m.exec(await response.text());
  return Number(line![1]);
}

/** The highest term of any node. */
async function term(): Promise<number> {
  const terms = await Promise.all(
    cluster.nodes.map(async ({ index }) => Number((await cluster.status(index)).get("term"))),
  );
  return Math.max(...terms);
}

async function write(through: number, key: string): Promise<void> {
  const termBefore = await term();
  const framesBefore = await receivedFrames(through);
  const client = await RespClient.connect(cluster.nodes[through].port);
  const value = Buffer.alloc(VALUE_BYTES, "0123456789");
  const sinceMs = Date.now();
  expect(await client.call("SET", key, value)).toBe("OK");
  const tookMs = Date.now() - sinceMs;
  expect(await client.call("STRLEN", key)).toBe(VALUE_BYTES);
  client.close();
  for (const { index } of cluster.nodes) {
    await until("the node has the value", async () => {
      return (await cluster.call(index, "STRLEN", key)) === VALUE_BYTES;
    });
    expect(await cluster.call(index, "GETRANGE", key, "-14", "-1")).toBe("01234567890123");
  }
  const frames = (await receivedFrames(through)) - framesBefore;
  const elections = (await term()) - termBefore;
  report(`64 MiB in ${tookMs} ms, ${frames} frames from the others and ${elections} elections`);
  expect(frames).toBeGreaterThan(0);
}

it("a 64 MB value written through a follower is replicated to every node", async () => {
  await write(order[1], "through-follower");
});

it("a 64 MB value written through the leader is replicated to every node", async () => {
  await write(order[0], "through-leader");
});
