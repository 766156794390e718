/**
 * Tests a follower that needs Raft log entries that the leader has already compacted. It must catch up from a snapshot while writes
 * continue.
 */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { TestCluster, report, until } from "./harness/cluster.ts";
import { digest } from "./harness/digest.ts";
import { GatedProxy } from "./harness/gated-proxy.ts";
import { RespError, type RespClient } from "./harness/resp-client.ts";
import { Load } from "./load/load.ts";
import { eventually } from "./harness/eventually.ts";

const WRITES = 200_000;
const KEYS = 50_000;
const PIPELINE_DEPTH = 500;
const TIMEOUT_MS = 600_000;

let cluster: TestCluster;
/** One proxy in front of each node's peer port. */
const proxies: GatedProxy[] = [];
beforeAll(async () => {
  cluster = await TestCluster.start({
    peerAddress: async (node) => {
      const proxy = await GatedProxy.before(node.peerPort);
      proxies.push(proxy);
      return `127.0.0.1:${proxy.port}`;
    },
    settings: {
      "log-segment-bytes": "1mb",
      "snapshot-log-bytes": "1mb",
      "log-cache-bytes": "1mb",
      // This is longer than any test waits, so that the proposal timeout never causes a reply.
      "proposal-timeout-ms": "120000",
      // Without this high limit, an isolated follower would consider its ACL state stale and reject all requests, even shortly
      // after installing its snapshot.
      "acl-max-staleness-ms": "600000",
    },
  });
});
afterAll(async () => {
  await cluster?.close();
  await Promise.all(proxies.map((proxy) => proxy.close()));
});

async function writeAll(client: RespClient): Promise<void> {
  for (let first = 0; first < WRITES; first += PIPELINE_DEPTH) {
    const commands = Array.from({ length: PIPELINE_DEPTH }, (_, position) => {
      const write = first + position;
      return ["SET", `lag:${write % KEYS}`, `value ${write}`];
    });
    for (const reply of await Promise.all(client.pipeline(commands))) {
      if (reply instanceof RespError) throw new Error(reply.text);
    }
  }
}

function logFiles(node: number): string[] {
  return readdirSync(join(cluster.nodes[node].dataDir, "log")).filter((name) =>
    name.endsWith(".log"),
  );
}

/** The number of snapshot bytes that a node has sent to its peers. */
async function snapshotBytesSent(node: number): Promise<number> {
  return Number((await cluster.info(node, "raft")).get("raft_snapshot_bytes_sent"));
}

async function number(node: number, fact: string): Promise<number> {
  return Number((await cluster.status(node)).get(fact));
}

it(
  "a follower that has missed 200,000 writes catches up from a snapshot under load, and then has the same data as the leader",
  async () => {
    const leader = await cluster.leader();
    const follower = (leader + 1) % 3;
    const witness = (leader + 2) % 3;
    const oldFiles = logFiles(leader);
    await cluster.end(follower, "SIGKILL");
    const lastBefore = await number(leader, "last_index");

    const startedAtMs = performance.now();
    const writer = await cluster.client(witness);
    await writeAll(writer);
    const writesMs = performance.now() - startedAtMs;
    // Check that the leader has compacted the entries that the follower needs, both in memory and on disk.
    expect(oldFiles.length).toBeGreaterThan(0);
    await eventually(async () => {
      expect(await number(leader, "snapshot_index")).toBeGreaterThan(lastBefore);
      expect(await number(leader, "first_index")).toBeGreaterThan(lastBefore + 1);
      const files = logFiles(leader);
      expect(oldFiles.filter((file) => files.includes(file))).toEqual([]);
    });

    const load = new Load(cluster, { name: "meanwhile", nodes: [leader, witness] });
    await load.start();
    await load.acknowledged(20);
    load.mark();
    const spawnedAtMs = performance.now();
    cluster.spawn(follower);
    await until("the follower has installed a snapshot", () =>
      cluster.log(follower).includes("installed a snapshot"),
    );
    await until("the follower has applied what the leader has", async () => {
      const applied = await number(leader, "applied_index");
      return (await number(follower, "applied_index")) >= applied;
    });
    const catchUpMs = performance.now() - spawnedAtMs;
    const longestGapMs = load.longestGapMs();
    await load.acknowledged(20);
    await load.stop();
    writer.close();

    expect(load.count("refused") + load.count("unknown")).toBe(0);
    expect(await number(follower, "snapshot_index")).toBeGreaterThan(lastBefore);
    expect(await load.violations(follower)).toEqual([]);
    const applied = await number(leader, "applied_index");
    await until("every node has applied the last write", async () => {
      const behind = [follower, witness].map((node) => number(node, "applied_index"));
      return (await Promise.all(behind)).every((index) => index >= applied);
    });
    // Either node may have sent the snapshot. The leader delegates the transfer to the other follower only if its own log continues
    // where that follower's snapshot ends.
    const sentBytes = await snapshotBytesSent(witness);
    const leaderSentBytes = await snapshotBytesSent(leader);
    expect(sentBytes + leaderSentBytes).toBeGreaterThan(0);
    const expected = await digest(cluster, leader);
    expect(expected.keys).toBeGreaterThanOrEqual(KEYS);
    expect(await digest(cluster, follower)).toEqual(expected);
    expect(await digest(cluster, witness)).toEqual(expected);
    report(
      `${WRITES} writes in ${Math.round(writesMs)} ms; the follower was level ${Math.round(catchUpMs)} ms after its ` +
        `start, clients paused at most ${Math.round(longestGapMs)} ms meanwhile; ${expected.keys} keys compared; ` +
        `the other follower sent ${sentBytes} bytes of snapshots, the leader ${leaderSentBytes}`,
    );
  },
  TIMEOUT_MS,
);

it(
  "a follower replies UNKNOWNOUTCOME to a pending write if it receives a snapshot instead of that write's log entry, and then accepts the next write",
  async () => {
    const leader = await cluster.leader();
    const follower = (leader + 1) % 3;
    const installed = cluster.log(follower).split("installed a snapshot").length;
    const client = await cluster.client(follower);
    expect(await client.call("SET", "deaf", "0")).toBe("OK");
    // The write reaches the leader and is committed, but the follower receives nothing.
    proxies[follower].lose();
    const pendingWrite = client.call("INCR", "deaf");
    await until(
      "the write is committed",
      async () => (await cluster.call(leader, "GET", "deaf")) === "1",
    );
    const writer = await cluster.client(leader);
    await writeAll(writer);
    writer.close();
    proxies[follower].pass();
    await until("the follower has installed a snapshot", () => {
      return cluster.log(follower).split("installed a snapshot").length > installed;
    });
    const startedAtMs = performance.now();
    const reply = await pendingWrite;
    expect(reply).toBeInstanceOf(RespError);
    expect((reply as RespError).text).toMatch(/^UNKNOWNOUTCOME /);
    expect(await client.call("INCR", "deaf")).toBe(2);
    client.close();
    report(
      `the next write was acknowledged ${Math.round(performance.now() - startedAtMs)} ms after the snapshot`,
    );
  },
  TIMEOUT_MS,
);
