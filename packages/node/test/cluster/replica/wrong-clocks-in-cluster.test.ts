/** Tests how the cluster's time, which timestamps log entries and expires keys, behaves when wall clocks are wrong. */
import { expect, it } from "vitest";
import { CATCH_UP_RATE } from "../../../src/cluster/replica/clocks/logical-clock.ts";
import { CLOCK_OFFSET_MS_MAX } from "../../../src/cluster/replica/clocks/majority-clock.ts";
import { TestCluster, type TestNode } from "./cluster.ts";

const EPOCH_MS = 1_700_000_000_000;
const HOUR_MS = 3_600_000;
/** The tolerance for network latency and tick granularity. */
const TOLERANCE_MS = 100;

function settled(size = 3): TestCluster {
  const cluster = new TestCluster(size);
  cluster.settle();
  return cluster;
}

function write(cluster: TestCluster, node: TestNode, ...words: readonly string[]): void {
  const pending = node.write(0, ...words);
  cluster.runUntil("a write", () => pending.outcome !== null);
}

/**
 * Expects that the cluster's time on every running node, and the timestamp of a new log entry, are `aheadMs` ahead of the true
 * time.
 */
function expectAhead(cluster: TestCluster, aheadMs: number): void {
  write(cluster, cluster.leader(), "SET", "now", "1");
  const times = cluster.nodes
    .filter(({ isUp }) => isUp)
    .map(({ replica }) => replica.logicalNowMs());
  for (const timeMs of [...times, cluster.leader().replica.machine.timeMs]) {
    expect(Math.abs(timeMs - EPOCH_MS - cluster.nowMs - aheadMs)).toBeLessThan(TOLERANCE_MS);
  }
}

function makeLeader(cluster: TestCluster, node: TestNode): void {
  cluster.leader().replica.core.transferLeadership(node.id);
  cluster.runUntil("its election", () => node.replica.core.role() === "leader");
  cluster.settle();
}

it.each([HOUR_MS, -HOUR_MS, CLOCK_OFFSET_MS_MAX + TOLERANCE_MS])(
  "a leader whose clock is off by %i ms does not use that clock to timestamp entries",
  (offsetMs) => {
    const cluster = settled();
    cluster.leader().clockOffsetMs = offsetMs;
    expectAhead(cluster, 0);
    cluster.run(30_000);
    expectAhead(cluster, 0);
  },
);

it("a leader uses its own clock if it is close to the clocks of the other nodes", () => {
  const cluster = settled();
  cluster.leader().clockOffsetMs = CLOCK_OFFSET_MS_MAX - TOLERANCE_MS;
  cluster.run(1000);
  expectAhead(cluster, CLOCK_OFFSET_MS_MAX - TOLERANCE_MS);
});

it("a node that starts with a wrong clock uses it neither as follower nor as leader, even with only one other node up", () => {
  const cluster = settled();
  const [wrong, other] = cluster.followers();
  other.kill();
  wrong.kill();
  wrong.clockOffsetMs = HOUR_MS;
  wrong.start();
  cluster.run(3000);
  expectAhead(cluster, 0);
  if (cluster.leader() !== wrong) makeLeader(cluster, wrong);
  expectAhead(cluster, 0);
});

it("the cluster's time jumps ahead if the wall clocks of all nodes are set ahead", () => {
  const cluster = settled();
  for (const node of cluster.nodes) node.clockOffsetMs = HOUR_MS;
  cluster.run(1000);
  expectAhead(cluster, HOUR_MS);
});

it.each([1, 3])(
  "keys still expire on time in a cluster of %i after all wall clocks are set back by 20 seconds",
  (size) => {
    const cluster = settled(size);
    const aheadMs = 20_000;
    for (const node of cluster.nodes) node.clockOffsetMs = aheadMs;
    cluster.run(1000);
    expectAhead(cluster, aheadMs);
    for (const node of cluster.nodes) node.clockOffsetMs = 0;
    write(cluster, cluster.leader(), "SET", "lock", "owner", "PX", "1000");
    const keys = (): readonly number[] => cluster.nodes.map(({ replica }) => replica.keyspace.size);
    cluster.run(900);
    expect(keys()).toEqual(cluster.nodes.map(() => 2));
    cluster.run(600);
    expect(keys()).toEqual(cluster.nodes.map(() => 1));
    // The cluster's time runs slower until the true time has caught up. The extra 15 seconds are needed because a node's old clock
    // reading counts until two newer reports from that node have arrived.
    cluster.run(aheadMs / (1 - CATCH_UP_RATE) + 15_000);
    expectAhead(cluster, 0);
  },
);
