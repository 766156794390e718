/** An entry can be applied in several rounds: whoever needs the state of an index gets a whole one. */
import { describe, expect, it } from "vitest";
import type { SnapshotCallback } from "../../../src/cluster/replica/snapshots/snapshot-requests.ts";
import { TestCluster, type Pending, type TestNode } from "./cluster.ts";

const COUNTERS = 10;
const ALL_ANSWERED: readonly string[] = Array(COUNTERS).fill(":1\r\n");

/** Writes of several clients that come to the log as one entry. */
function writeAll(node: TestNode): readonly Pending<string>[] {
  return Array.from({ length: COUNTERS }, (_, at) => node.write(0, "INCR", `counter:${at}`));
}

/** What its client does as soon as it is answered, in apply. */
function onAnswer(write: Pending<string>, run: () => void): void {
  let answer: string | null = null;
  Object.defineProperty(write, "outcome", {
    get: () => answer,
    set: (outcome: string) => {
      answer = outcome;
      run();
    },
  });
}

/** Starts the node anew from its disk, and returns what the counters say there. */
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
  ["at once", 1_000_000],
  ["one command a round", 1],
])("an entry that is applied %s", (_, applyRecordsPerRound) => {
  function start(): TestCluster {
    const cluster = new TestCluster(1, { applyRecordsPerRound });
    cluster.settle();
    return cluster;
  }

  it("is in a snapshot as a whole, also when one of its clients asks for that as soon as it is answered", () => {
    for (let asker = 0; asker < COUNTERS; asker++) {
      const cluster = start();
      const [node] = cluster.nodes;
      let answer: SnapshotCallback | null = null;
      const writes = writeAll(node);
      onAnswer(writes[asker], () => node.replica.snapshots.ask((given) => (answer = given)));
      cluster.runUntil("the snapshot", () => answer !== null);
      expect(answer).toMatchObject({ ok: true, snapshot: { keys: COUNTERS } });
      expect(writes.map(({ outcome }) => outcome)).toEqual(ALL_ANSWERED);
      expect(countersAfterRestart(cluster, node), `asked by ${asker}`).toEqual(
        Array(COUNTERS).fill("1"),
      );
    }
  });

  it("answers nobody while a client's command asks for a snapshot, whose arguments others would write over", () => {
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
      expect(writes.map(({ outcome }) => outcome)).toEqual(ALL_ANSWERED);
      expect(countersAfterRestart(cluster, node)).toEqual(Array(COUNTERS).fill("1"));
    }
  });

  it("is finished when the node stops, between its commands or because of one", () => {
    for (const isWithin of [false, true]) {
      const cluster = start();
      const [node] = cluster.nodes;
      const writes = writeAll(node);
      if (isWithin) onAnswer(writes[2], () => node.replica.stop());
      cluster.runUntil("the first answers", () => writes[2].outcome !== null);
      if (!isWithin) node.replica.stop();
      expect(writes.map(({ outcome }) => outcome)).toEqual(ALL_ANSWERED);
      cluster.run(1000);
      expect(countersAfterRestart(cluster, node)).toEqual(Array(COUNTERS).fill("1"));
    }
  });
});

describe("between two commands of an entry", () => {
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

  it("a node stops also when a client of the rest throws, and says so", () => {
    const { cluster, node, writes } = startWithin();
    onAnswer(writes[5], () => {
      throw new Error("a defect");
    });
    node.replica.stop();
    expect(node.replica.service.isStopped).toBe(true);
    expect(cluster.failures.splice(0)).toEqual([expect.stringContaining("a defect")]);
  });
});

it("a received snapshot that has not taken the place of the state yet is followed by none of that state", () => {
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
