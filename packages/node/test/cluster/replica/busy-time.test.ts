/**
 * Tests slow commands on virtual time. A node that runs a slow command sends its peers "busy notices" to show that it is alive.
 * These postpone elections and request timeouts, but must not extend the leader's lease or the time for which ACL state is trusted.
 */
import { describe, expect, it } from "vitest";
import { BUSY_NOTICE_MS } from "../../../src/cluster/failure-detector/limits.ts";
import {
  APPLY_PAUSE_MS,
  BUSY_MS_MAX,
  BUSY_MS_MIN,
  BusyTime,
  SLOW_APPLY_MS,
} from "../../../src/cluster/replica/clocks/busy-time.ts";
import { TestCluster, type TestNode } from "./cluster.ts";

function busyTime() {
  const node = { nowMs: 0, leader: "leader" as string | null, endTurn: (): void => undefined };
  const busy = new BusyTime({
    monotonicMs: () => node.nowMs,
    defer: (run) => (node.endTurn = run),
    leader: () => node.leader,
  });
  busy.observer = { turnBegins: () => undefined, turnEnds: () => undefined };
  /** Simulates applying entries for `durationMs`, and returns whether the node then pauses before it applies more entries. */
  const apply = (durationMs: number): boolean => {
    busy.commandBegins();
    busy.applied(node.nowMs, (node.nowMs += durationMs));
    const isPaused = busy.pausesApply(node.nowMs);
    node.endTurn();
    return isPaused;
  };
  return { node, busy, apply };
}

describe("the tracking of time spent in slow commands", () => {
  it("counts each long event loop stall once, and only while there is a leader", () => {
    const { node, busy, apply } = busyTime();
    apply(BUSY_MS_MIN - 1);
    apply(4000);
    busy.peerBusy("follower", 4000);
    node.leader = null;
    apply(4000);
    expect(busy.totalMs()).toBe(4000);
  });

  it("pauses applying entries after a slow write, and extends the pause for a busy follower by at most the write's duration", () => {
    const { node, busy, apply } = busyTime();
    expect([apply(SLOW_APPLY_MS - 1), apply(4000)]).toEqual([false, true]);
    expect(busy.pausesApply(node.nowMs + APPLY_PAUSE_MS)).toBe(false);
    const pauses = [3900, APPLY_PAUSE_MS].map((stepMs) => {
      node.nowMs += stepMs;
      busy.peerBusy("follower", node.nowMs);
      return busy.pausesApply(node.nowMs);
    });
    expect(pauses).toEqual([true, false]);
  });
});

function settledCluster() {
  const cluster = new TestCluster(3, { leaseReads: true });
  cluster.settle();
  cluster.run(1000);
  const leader = cluster.leader();
  /**
   * Runs the cluster for `durationMs` while every node receives busy notices from the other nodes. The notices name `named` as the
   * leader.
   */
  const runBusy = (durationMs: number, named: TestNode = leader): void => {
    for (let passedMs = 0; passedMs < durationMs; passedMs += BUSY_NOTICE_MS) {
      for (const { id, replica } of cluster.nodes) {
        for (const peer of cluster.nodes) {
          if (peer.id !== id) replica.peerBusy(peer.id, named.id, SLOW_APPLY_MS + passedMs);
        }
      }
      cluster.run(BUSY_NOTICE_MS);
    }
  };
  return { cluster, leader, follower: cluster.followers()[0], runBusy };
}

describe("a leader that sends nothing but notices that it is busy with a slow command", () => {
  it("keeps its term, and requests that wait for it do not time out", () => {
    const { cluster, leader, follower, runBusy } = settledCluster();
    const term = leader.replica.core.term();
    cluster.drops = (from) => from === leader.id;
    const write = follower.write(0, "INCR", "k");
    const reads: (string | null)[] = [];
    follower.replica.confirmRead((errorText) => reads.push(errorText));
    runBusy(2 * cluster.limits.timeoutMs);
    cluster.drops = () => false;
    cluster.run(2000);
    expect([write.outcome, reads, leader.replica.core.term()]).toEqual([":1\r\n", [null], term]);
  });

  it("still loses its read lease, and all nodes refuse credentials once their ACL state is stale", () => {
    const { cluster, leader, runBusy } = settledCluster();
    cluster.runUntil("a lease", () => leader.replica.mayReadNow("lease", 0));
    cluster.isolate(leader);
    runBusy(cluster.limits.electionTimeoutMs);
    expect(leader.replica.mayReadNow("lease", 0)).toBe(false);
    runBusy(cluster.limits.aclMaxStalenessMs - cluster.limits.electionTimeoutMs);
    for (const { replica } of cluster.nodes) {
      expect(replica.access.credentialsRefusal()).toMatch(/^CLUSTERDOWN/);
    }
  });

  it("is replaced once it has been busy for longer than BUSY_MS_MAX", () => {
    const { cluster, leader, follower, runBusy } = settledCluster();
    cluster.isolate(leader);
    runBusy(BUSY_MS_MAX);
    expect(follower.replica.core.leader()).toBe(leader.id);
    runBusy(4 * cluster.limits.electionTimeoutMs);
    expect(follower.replica.core.term()).toBeGreaterThan(leader.replica.core.term());
  });

  it("is replaced within the usual election time if the notices name a different node as leader", () => {
    const { cluster, leader, follower, runBusy } = settledCluster();
    cluster.isolate(leader);
    runBusy(4 * cluster.limits.electionTimeoutMs, follower);
    expect(follower.replica.core.term()).toBeGreaterThan(leader.replica.core.term());
  });
});

it("a follower that lags in applying entries keeps accepting credentials, unless the unapplied entries contain an ACL change", () => {
  const { cluster, leader, follower, runBusy } = settledCluster();
  const { access } = follower.replica;
  leader.write(0, "SET", "k", "v");
  runBusy(2 * cluster.limits.aclMaxStalenessMs);
  expect(follower.appliedIndex).toBeLessThan(leader.appliedIndex);
  expect(access.credentialsRefusal()).toBeNull();

  leader.propose({ kind: "set", name: "app", rules: ["off"] });
  runBusy(cluster.limits.aclMaxStalenessMs + BUSY_NOTICE_MS);
  expect(follower.userNames()).not.toContain("app");
  expect(access.credentialsRefusal()).toMatch(/^CLUSTERDOWN/);
  expect(access.credentialsDelay()).not.toBeNull();
  cluster.settle();
  expect(follower.userNames()).toContain("app");
});
