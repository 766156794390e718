/** Tests followers that lag so far behind that the entries they need are no longer in the leader's in-memory log cache. */
import { describe, expect, it } from "vitest";
import { BACKLOG_SNAPSHOTS_MAX } from "../../../src/cluster/replica/backlog/log-retention.ts";
import { TestCluster, type TestNode } from "./cluster.ts";

const LIMITS = { snapshotLogBytes: 40_000, logCacheBytesMax: 4000, inflightMessagesMax: 4 };
/** The number of writes between two snapshots. */
const WRITES = 40;

function setUp() {
  const cluster = new TestCluster(3, LIMITS);
  cluster.settle();
  const leader = cluster.leader();
  const [lagging, other] = cluster.followers();
  leader.disk.findsEntries = true;
  const write = (count: number): void => {
    for (let number = 0; number < count; number++) {
      const pending = leader.write(0, "SET", "key", `${number}`.padEnd(1000));
      cluster.runUntil("a write", () => pending.outcome !== null);
      expect(pending.outcome).toBe("+OK\r\n");
    }
  };
  const leave = (): void => {
    cluster.isolate(lagging);
    cluster.run(2000);
  };
  const save = (): void => {
    leader.replica.snapshots.takeNow();
    cluster.run(500);
  };
  /** Heals the partition, waits until the lagging follower has caught up, and returns the number of snapshot bytes that were sent. */
  const catchUp = (): number => {
    cluster.heal();
    cluster.runUntil("catching up", () => lagging.appliedIndex >= leader.replica.core.lastIndex());
    expect(lagging.replica.machine.stateHash()).toBe(leader.replica.machine.stateHash());
    return leader.replica.snapshots.sentBytes + other.replica.snapshots.sentBytes;
  };
  return { cluster, leader, lagging, other, write, leave, save, catchUp };
}

function logBytes({ disk }: TestNode): number {
  return disk.entries.reduce((sum, { data }) => sum + data.length, 0);
}

describe("a leader's log on disk", () => {
  it("lets a follower catch up without a snapshot, and is truncated afterwards", () => {
    const { cluster, leader, write, leave, save, catchUp } = setUp();
    leave();
    write(30);
    save();
    expect(catchUp()).toBe(0);
    expect(leader.replica.stored.readBytes).toBeGreaterThan(25_000);
    cluster.run(500);
    expect(logBytes(leader)).toBeLessThan(1000);
  });

  it("keeps one snapshot interval of entries for an unreachable follower, and none when the disk is full", () => {
    const { cluster, leader, write, leave, save } = setUp();
    leave();
    write(3 * WRITES);
    save();
    expect(logBytes(leader) / LIMITS.snapshotLogBytes).toBeCloseTo(1, 0);
    leader.replica.diskLacks("room");
    cluster.run(500);
    expect(logBytes(leader)).toBeLessThan(1000);
  });

  it("keeps BACKLOG_SNAPSHOTS_MAX snapshot intervals of entries for a follower that still responds", () => {
    const { leader, lagging, write, save, catchUp } = setUp();
    lagging.disk.hang();
    write((BACKLOG_SNAPSHOTS_MAX + 2) * WRITES);
    save();
    expect(logBytes(leader) / LIMITS.snapshotLogBytes).toBeCloseTo(BACKLOG_SNAPSHOTS_MAX, 0);
    lagging.disk.answerAgain();
    expect(catchUp()).toBeGreaterThan(0);
  });

  it("supplies the entries that follow a snapshot, even if writes of twenty times the log cache's size arrive while the follower installs that snapshot", () => {
    const { cluster, leader, lagging, other, write, leave, catchUp } = setUp();
    leave();
    write(3 * WRITES);
    const offered = new Set<number>();
    cluster.drops = (_from, _to, payload) => {
      if (payload.kind !== "raft" || payload.message.kind !== "snapshotChunk") return false;
      if (offered.size === 0) lagging.disk.hang();
      offered.add(payload.message.meta.index);
      return false;
    };
    cluster.heal();
    cluster.cut(other, lagging);
    cluster.runUntil("a snapshot", () => offered.size > 0);
    write(2 * WRITES);
    lagging.disk.answerAgain();
    catchUp();
    expect([offered.size, other.replica.snapshots.sentBytes]).toEqual([1, 0]);
    expect(leader.replica.stored.readBytes).toBeGreaterThan(70_000);
  });
});

describe("a follower that has paused applying entries", () => {
  it("accepts only as many missed entries as fit into its log cache and the leader's window of in-flight messages", () => {
    const { cluster, lagging, write, leave, catchUp } = setUp();
    leave();
    write(30);
    lagging.isSendingBehind = () => true;
    cluster.heal();
    cluster.run(500);
    const unapplied = lagging.replica.core.lastIndex() - lagging.appliedIndex;
    expect(unapplied).toBeGreaterThan(3);
    expect(unapplied).toBeLessThan(12);
    lagging.isSendingBehind = () => false;
    expect(catchUp()).toBe(0);
  });

  it("still counts towards the quorum for new entries", () => {
    const { leader, other, write, leave } = setUp();
    leave();
    other.isSendingBehind = () => true;
    write(20);
    expect(leader.appliedIndex - other.appliedIndex).toBeGreaterThanOrEqual(20);
  });
});
