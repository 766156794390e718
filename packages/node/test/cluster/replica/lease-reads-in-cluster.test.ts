/** Tests, on complete replicas, when a node may serve a lease read or a bounded-staleness read locally, without asking other nodes. */
import { encodeConfiguration, EntryKind } from "@ferrite/raft";
import { describe, expect, it, vi } from "vitest";
import { LEASE_IDLE_MS_MAX } from "../../../src/cluster/replica/reads/follower-lease.ts";
import {
  SLOW_COMMITS_MAX,
  SUSPENSION_MS_MAX,
  SUSPENSION_MS_MIN,
} from "../../../src/cluster/replica/reads/slow-holders.ts";
import { TestCluster, type TestNode } from "./cluster.ts";

function settled(leaseReads = true): {
  cluster: TestCluster;
  leader: TestNode;
  followers: TestNode[];
} {
  const cluster = new TestCluster(3, { leaseReads });
  cluster.settle();
  return { cluster, leader: cluster.leader(), followers: cluster.followers() };
}

/** Simulates a client that makes a lease read every millisecond. */
function readAllTheTime(cluster: TestCluster, node: TestNode): { atOnce: number; refused: number } {
  const counts = { atOnce: 0, refused: 0 };
  const read = (): void => {
    if (!node.isUp) return;
    if (node.replica.mayReadNow("lease", 0)) counts.atOnce++;
    else counts.refused++;
    cluster.after(1, read);
  };
  read();
  return counts;
}

function withHolder(limits = {}): { cluster: TestCluster; leader: TestNode; holder: TestNode } {
  const cluster = new TestCluster(3, { leaseReads: true, ...limits });
  cluster.settle();
  const [holder] = cluster.followers();
  cluster.runUntil("a lease", () => holder.replica.mayReadNow("lease", 0), 1000);
  return { cluster, leader: cluster.leader(), holder };
}

function writeDurationMs(cluster: TestCluster, node: TestNode): number {
  const startMs = cluster.nowMs;
  const write = node.write(0, "SET", "key", "value");
  cluster.runUntil("the write", () => write.outcome === "+OK\r\n");
  return cluster.nowMs - startMs;
}

describe("a follower's read lease", () => {
  it("is renewed without a gap while clients read, but does not allow local reads at the level linearizable", () => {
    const { cluster, holder } = withHolder();
    const counts = readAllTheTime(cluster, holder);
    cluster.run(2000);
    expect(counts.refused).toBe(0);
    expect(holder.replica.mayReadNow("linearizable", 0)).toBe(false);
  });

  it("makes a read wait until a write in the follower's log is applied, without a ReadIndex request to the leader", () => {
    const { cluster, leader, holder } = withHolder();
    leader.write(0, "SET", "key", "value");
    cluster.runUntil("the stored write", () => !holder.replica.mayReadNow("lease", 0));
    const readIndex = vi.spyOn(holder.replica.core, "readIndex");
    const seen: (string | number)[] = [];
    holder.replica.confirmRead(
      (error) => seen.push(error ?? holder.replica.keyspace.size),
      "lease",
    );
    cluster.runUntil("the read", () => seen.length > 0);
    expect(seen).toEqual([1]);
    expect(readIndex).not.toHaveBeenCalled();
  });

  it.each([500, 5000])(
    "delays only one write when that follower dies, for less than 400 ms with an election timeout of %i ms",
    (electionTimeoutMs) => {
      const { cluster, leader, holder } = withHolder({ electionTimeoutMs });
      holder.kill();
      const pauseMs = writeDurationMs(cluster, leader);
      expect(pauseMs).toBeGreaterThan(200);
      expect(pauseMs).toBeLessThan(400);
      expect(writeDurationMs(cluster, leader)).toBeLessThan(20);
    },
  );

  it("does not delay writes if the follower gives it up before a planned stop", () => {
    const { cluster, leader, holder } = withHolder();
    holder.replica.followerLease.stop();
    expect(holder.replica.mayReadNow("lease", 0)).toBe(false);
    cluster.run(5);
    holder.kill();
    cluster.run(5);
    expect(writeDurationMs(cluster, leader)).toBeLessThan(20);
  });

  it("is revoked for a leadership transfer, so that the transfer does not have to wait for the lease to expire", () => {
    const { cluster, leader, holder } = withHolder();
    const term = leader.replica.core.term();
    leader.replica.handOver();
    expect(writeDurationMs(cluster, holder)).toBeLessThan(100);
    expect(holder.replica.core.term()).toBe(term + 1);
  });

  it("lapses when no client uses it, so that the follower's death does not delay writes", () => {
    const { cluster, leader, holder } = withHolder();
    cluster.run(LEASE_IDLE_MS_MAX + 400);
    holder.kill();
    cluster.run(5);
    expect(writeDurationMs(cluster, leader)).toBeLessThan(20);
  });

  it("is not granted with fewer than three voters", () => {
    const cluster = new TestCluster(2, { leaseReads: true });
    cluster.settle();
    const counts = readAllTheTime(cluster, cluster.followers()[0]);
    cluster.run(1000);
    expect(counts.atOnce).toBe(0);
  });
});

describe("a follower with a read lease that delays commits", () => {
  function withDistantHolder(latencyMs: number, limits = {}) {
    const parts = withHolder(limits);
    const { cluster, leader, holder } = parts;
    cluster.extraLatencyMs = (from, to) => ([from, to].includes(holder.id) ? latencyMs : 0);
    const counts = readAllTheTime(cluster, holder);
    const isSuspended = () => leader.replica.leaseGrants.slowHolders.isSuspended(holder.id);
    const writes = (count: number) =>
      Array.from({ length: count }, () => writeDurationMs(cluster, leader));
    return { ...parts, counts, isSuspended, writes };
  }

  it("loses its lease, after which writes are fast again and the follower confirms its reads with the leader", () => {
    const { cluster, leader, holder, counts, isSuspended, writes } = withDistantHolder(10);
    expect(Math.min(...writes(SLOW_COMMITS_MAX - 1))).toBeGreaterThan(20);
    expect(isSuspended()).toBe(false);
    writes(1);
    expect(isSuspended()).toBe(true);
    cluster.run(150);
    counts.atOnce = 0;
    for (let burst = 0; burst < 20; burst++) {
      expect(Math.max(...writes(5))).toBeLessThan(8);
      cluster.run(50);
    }
    expect([counts.atOnce, leader.replica.leaseGrants.holds(holder.id)]).toEqual([0, false]);
    const seen: unknown[] = [];
    const { commitIndex } = leader.replica.core.status();
    holder.replica.confirmRead(
      (error) => seen.push(error ?? holder.replica.machine.appliedIndex >= commitIndex),
      "lease",
    );
    cluster.runUntil("the read", () => seen.length > 0);
    expect(seen).toEqual([true]);
  });

  it("loses its lease for twice as long each time, up to a limit, and gets it back once it is fast again", () => {
    const { cluster, leader, holder, isSuspended, writes } = withDistantHolder(10);
    const durations: number[] = [];
    for (let round = 0; round < 7; round++) {
      cluster.runUntil("a lease", () => leader.replica.leaseGrants.holds(holder.id));
      writes(SLOW_COMMITS_MAX);
      const startMs = cluster.nowMs;
      cluster.runUntil("the end of the suspension", () => !isSuspended(), 2 * SUSPENSION_MS_MAX);
      durations.push(Math.round((cluster.nowMs - startMs) / SUSPENSION_MS_MIN));
    }
    expect(durations).toEqual([1, 2, 4, 8, 16, 32, 32]);
    cluster.extraLatencyMs = () => 0;
    cluster.run(500);
    writes(5 * SLOW_COMMITS_MAX);
    expect(leader.replica.leaseGrants.holds(holder.id)).toBe(true);
  });

  it("keeps its lease if the delay is within lease-delay-max-ms", () => {
    const { leader, writes } = withDistantHolder(10, { leaseDelayMsMax: 30 });
    writes(5 * SLOW_COMMITS_MAX);
    expect(leader.replica.leaseGrants.slowHolders.suspensionCount).toBe(0);
  });

  it("loses its lease at its second stall, although it is fast in between", () => {
    const { cluster, holder, isSuspended, writes } = withDistantHolder(0);
    const flap = (): number => {
      cluster.run(1000);
      writes(5 * SLOW_COMMITS_MAX);
      cluster.drops = (from, to) => [from, to].includes(holder.id);
      const [pauseMs] = writes(1);
      cluster.drops = () => false;
      return pauseMs;
    };
    expect([flap() > 150, isSuspended()]).toEqual([true, false]);
    expect([flap() > 150, isSuspended()]).toEqual([true, true]);
    expect(flap()).toBeLessThan(20);
  });
});

describe("depending on the lease-reads setting,", () => {
  function switchTo(cluster: TestCluster, level: string): void {
    const outcomes: unknown[] = [];
    const changes = [["defaultReadConsistency", level]] as const;
    cluster.leader().replica.settings.propose(changes, 0, (error) => outcomes.push(error));
    cluster.runUntil("the switch", () => outcomes.length > 0);
    expect(outcomes).toEqual([null]);
  }

  it("nodes use leases only while the default read consistency is lease (lease-reads: auto)", () => {
    const cluster = new TestCluster(3);
    cluster.settle();
    const counts = cluster.nodes.map((node) => readAllTheTime(cluster, node));
    const usesLeases = (): boolean[] => {
      cluster.run(500);
      for (const count of counts) count.atOnce = 0;
      cluster.run(100);
      return counts.map(({ atOnce }) => atOnce > 0);
    };
    expect(usesLeases()).toEqual([true, true, true]);
    switchTo(cluster, "session");
    expect(usesLeases()).toEqual([false, false, false]);
    switchTo(cluster, "lease");
    expect(usesLeases()).toEqual([true, true, true]);
  });

  it("a failover takes 240 to 400 ms, because the followers vote for no other node until the dead leader's lease has expired (lease-reads: auto)", () => {
    const { cluster, leader, holder } = withHolder({ leaseReads: "auto" });
    cluster.run(1000);
    leader.kill();
    const pauseMs = writeDurationMs(cluster, holder);
    expect(pauseMs).toBeGreaterThan(240);
    expect(pauseMs).toBeLessThan(400);
  });

  it.each([
    ["auto", false],
    [true, true],
  ] as const)(
    "a learner may get a read lease (lease-reads: %s, gets a lease: %s)",
    (leaseReads, holds) => {
      const cluster = new TestCluster(3, { leaseReads });
      cluster.settle();
      const learner = cluster.addNode("00000000-0000-4000-8000-000000000004");
      learner.start();
      const { core } = cluster.leader().replica;
      const configuration = { ...core.status().configuration, learners: [learner.id] };
      core.propose(encodeConfiguration(configuration), EntryKind.Configuration);
      cluster.runUntil("a learner", () => learner.replica.role() === "learner");
      const counts = readAllTheTime(cluster, learner);
      cluster.run(1000);
      expect(counts.atOnce > 0).toBe(holds);
    },
  );
});

describe("lease reads", () => {
  it("are served locally by the leader once its first reads have obtained a lease", () => {
    const { cluster, leader, followers } = settled();
    const counts = readAllTheTime(cluster, leader);
    cluster.run(200);
    expect(counts.refused).toBeLessThan(70);
    counts.refused = 0;
    cluster.run(2000);
    expect(counts.refused).toBe(0);
    expect(followers.map((node) => node.replica.mayReadNow("lease", 0))).toEqual([false, false]);
  });

  it("have stopped on a partitioned leader by the time another leader is elected", () => {
    const { cluster, leader } = settled();
    readAllTheTime(cluster, leader);
    cluster.run(500);
    expect(leader.replica.mayReadNow("lease", 0)).toBe(true);
    cluster.isolate(leader);
    // The followers see their connections to the leader close. If they had not promised to respect its lease, they would elect
    // another leader at once.
    for (const node of cluster.nodes) {
      if (node !== leader) node.replica.onDisconnected(leader.id);
    }
    const others = cluster.nodes.filter((node) => node !== leader);
    cluster.runUntil("another leader", () =>
      others.some((node) => node.replica.role() === "leader"),
    );
    expect(leader.replica.mayReadNow("lease", 0)).toBe(false);
    expect(leader.replica.core.leaseTicksLeft()).toBe(0);
  });

  it("stop during a leadership transfer", () => {
    const { cluster, leader } = settled();
    readAllTheTime(cluster, leader);
    cluster.run(500);
    leader.replica.handOver();
    expect(leader.replica.mayReadNow("lease", 0)).toBe(false);
  });

  it("need a quorum confirmation if lease-reads is off", () => {
    const { cluster, leader } = settled(false);
    const counts = readAllTheTime(cluster, leader);
    cluster.run(1000);
    expect(counts.atOnce).toBe(0);
    let answer: string | null | undefined;
    leader.replica.confirmRead((errorText) => (answer = errorText));
    cluster.run(100);
    expect(answer).toBeNull();
  });
});

describe("bounded-staleness reads", () => {
  it("are served locally by a follower only if it was confirmed to be up to date within the staleness bound", () => {
    const { cluster, followers } = settled(false);
    const [follower] = followers;
    cluster.runUntil("a confirmation", () => follower.replica.mayReadNow("bounded", 50));
    cluster.run(60);
    expect(follower.replica.mayReadNow("bounded", 40)).toBe(false);
    expect(follower.replica.mayReadNow("bounded", 2000)).toBe(true);
  });

  it("are not served by a follower whose outgoing messages are lost, although it receives heartbeats", () => {
    const { cluster, leader, followers } = settled(false);
    const [mute] = followers;
    cluster.cut(mute, leader);
    const heard = (): number => mute.replica.service.leaderSilenceMs();
    leader.write(0, "SET", "a", "1");
    cluster.run(3000);
    // Heartbeats still arrive, but they do not prove that the follower is up to date, because their commit index is capped at its
    // match index.
    expect(heard()).toBeLessThan(200);
    expect(mute.replica.mayReadNow("bounded", 2000)).toBe(false);
    let answer: string | null | undefined;
    mute.replica.confirmRead((errorText) => (answer = errorText));
    cluster.runUntil("an error", () => answer !== undefined);
    expect(answer).toMatch(/^CLUSTERDOWN no leader confirmed the read/);
  });
});
