/**
 * A log entry with several commands can be applied over several rounds (passes of the replica's loop), but a snapshot or a shutdown
 * must never see it half applied.
 */
import { describe, expect, it } from "vitest";
import type { SnapshotCallback } from "../../../src/cluster/replica/snapshots/saves.ts";
import { TestCluster, type Pending, type TestNode } from "./cluster.ts";

const COUNTERS = 10;
const ALL_REPLIES: readonly string[] = Array(COUNTERS).fill(":1\r\n");

/** Submits one INCR per counter, as if from separate clients. All these writes share one log entry. */
function writeAll(node: TestNode): readonly Pending<string>[] {
  return Array.from({ length: COUNTERS }, (_, at) => node.write(0, "INCR", `counter:${at}`));
}

/** Calls `run` as soon as the write gets its reply, which is while the node is still applying the log entry. */
function onReply(write: Pending<string>, run: () => void): void {
  let answer: string | null = null;
  Object.defineProperty(write, "outcome", {
    get: () => answer,
    set: (outcome: string) => {
      answer = outcome;
      run();
    },
  });
}

/** Restarts the node from its disk and returns the counters' values. */
function countersAfterRestart(cluster: TestCluster, node: TestNode): readonly string[] {
  node.kill();
  node.start();
  cluster.runUntil("the start", () => node.isUp);
  cluster.settle();
  const { keyspace } = node.replica.machine;
  return Array.from({ length: COUNTERS }, (_, at) => {
    const key = Buffer.from(`counter:${at}`);
    const ref = keyspace.find(key, 0, key.length, cluster.nowMs);
    const start = keyspace.valueStart(ref);
    return keyspace.valueBuffer(ref).toString("latin1", start, start + keyspace.valueLength(ref));
  });
}

describe.each([
  ["all at once", 1_000_000],
  ["one command at a time", 1],
])("a log entry with several commands that is applied %s", (_, applyRecordsPerRound) => {
  function start(): TestCluster {
    const cluster = new TestCluster(1, { applyRecordsPerRound });
    cluster.settle();
    return cluster;
  }

  it("is completely included in a snapshot, even if a client requests that snapshot from within the reply to one of the commands", () => {
    for (let asker = 0; asker < COUNTERS; asker++) {
      const cluster = start();
      const [node] = cluster.nodes;
      let answer: SnapshotCallback | null = null;
      const writes = writeAll(node);
      onReply(writes[asker], () => node.replica.snapshots.ask((given) => (answer = given)));
      cluster.runUntil("the snapshot", () => answer !== null);
      expect(answer).toMatchObject({ ok: true, snapshot: { keys: COUNTERS } });
      expect(writes.map(({ outcome }) => outcome)).toEqual(ALL_REPLIES);
      expect(countersAfterRestart(cluster, node), `asked by ${asker}`).toEqual(
        Array(COUNTERS).fill("1"),
      );
    }
  });

  it("produces no replies from within a snapshot request, because they could overwrite the arguments of the requesting command", () => {
    for (const way of ["ask", "takeNow"] as const) {
      const cluster = start();
      const [node] = cluster.nodes;
      const writes = writeAll(node);
      cluster.runUntil("the first answer", () => writes[0].outcome !== null);
      const outcomes = writes.map(({ outcome }) => outcome);
      node.replica.snapshots[way](() => undefined);
      expect(writes.map(({ outcome }) => outcome)).toEqual(outcomes);
      const { appliedIndex } = node;
      cluster.runUntil("the snapshot", () => node.replica.snapshots.takenCount > 0);
      expect(node.replica.snapshots.latestIndex).toBeGreaterThanOrEqual(appliedIndex);
      expect(writes.map(({ outcome }) => outcome)).toEqual(ALL_REPLIES);
      expect(countersAfterRestart(cluster, node)).toEqual(Array(COUNTERS).fill("1"));
    }
  });

  it("is applied completely if the node is stopped between two of the commands or from within a reply callback", () => {
    for (const isWithin of [false, true]) {
      const cluster = start();
      const [node] = cluster.nodes;
      const writes = writeAll(node);
      if (isWithin) onReply(writes[2], () => node.replica.stop());
      cluster.runUntil("the first answers", () => writes[2].outcome !== null);
      if (!isWithin) node.replica.stop();
      expect(writes.map(({ outcome }) => outcome)).toEqual(ALL_REPLIES);
      cluster.run(1000);
      expect(countersAfterRestart(cluster, node)).toEqual(Array(COUNTERS).fill("1"));
    }
  });
});

describe("between two commands of one log entry,", () => {
  function startWithin(): {
    cluster: TestCluster;
    node: TestNode;
    writes: readonly Pending<string>[];
  } {
    const cluster = new TestCluster(1, { applyRecordsPerRound: 1 });
    cluster.settle();
    const [node] = cluster.nodes;
    const writes = writeAll(node);
    cluster.runUntil("the first answer", () => writes[0].outcome !== null);
    expect(writes[1].outcome).toBe(null);
    return { cluster, node, writes };
  }

  it("a node still stops if the reply callback of a remaining command throws, and reports that error", () => {
    const { cluster, node, writes } = startWithin();
    onReply(writes[5], () => {
      throw new Error("a defect");
    });
    node.replica.stop();
    expect(node.replica.service.isStopped).toBe(true);
    expect(cluster.failures.splice(0)).toEqual([expect.stringContaining("a defect")]);
  });
});

it("no snapshot of the old state is taken while a received snapshot waits to be installed", () => {
  const cluster = new TestCluster(3, { snapshotLogBytes: 2000, logCacheBytesMax: 1000 });
  cluster.settle();
  const [follower] = cluster.followers();
  cluster.isolate(follower);
  const leader = cluster.leader();
  for (let count = 0; count < 50; count++) {
    const write = leader.write(0, "SET", `key:${count}`, "x".repeat(200));
    cluster.runUntil("the write", () => write.outcome !== null);
  }
  cluster.heal();
  const { snapshots } = follower.replica;
  cluster.runUntil("the snapshot", () => snapshots.latestIndex > follower.appliedIndex);
  const received = snapshots.latestIndex;
  snapshots.takeNow();
  let oldest = received;
  const endMs = cluster.nowMs + 1000;
  cluster.runUntil("the end", () => {
    oldest = Math.min(oldest, snapshots.latestIndex);
    return cluster.nowMs >= endMs;
  });
  expect(follower.appliedIndex).toBeGreaterThanOrEqual(received);
  expect(oldest).toBe(received);
});
