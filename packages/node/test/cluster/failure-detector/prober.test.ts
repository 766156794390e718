/** Tests failure detection in a simulated cluster whose members ping each other. */
import { describe, expect, it } from "vitest";
import { ProbedCluster, QUIET_MS, type ProbedNode } from "./probed-cluster.ts";

/** Long enough for every member to have answered a ping from every other member. */
const SETTLED_MS = 5000;
const SEEDS = Array.from({ length: 10 }, (_, seed) => seed + 1);

function settled(size: number, seed?: number): ProbedCluster {
  const cluster = new ProbedCluster(size, seed);
  cluster.run(SETTLED_MS);
  return cluster;
}

/** Returns the distinct health states that the nodes in `others` assign to the member `of`. */
function seenBy(cluster: ProbedCluster, others: readonly ProbedNode[], of: ProbedNode): unknown[] {
  return [...new Set(others.map((node) => cluster.healthSeenBy(node, of)))];
}

/** Advances time while the leader sends nothing on its TCP links to the followers. */
function silence(cluster: ProbedCluster, leader: ProbedNode, forMs: number): void {
  cluster.lead(leader);
  for (let silenceMs = 0; silenceMs < forMs; silenceMs += 10) {
    for (const node of cluster.nodes) {
      if (node.leader !== null) node.leader = { id: leader.id, silenceMs, quietMs: QUIET_MS };
    }
    cluster.run(10);
  }
}

describe("a paused member", () => {
  it.each([3, 5])(
    "is suspected by all other members of a cluster of %i within a second, and counts as alive again after it resumes",
    (size) => {
      for (const seed of SEEDS) {
        const cluster = settled(size, seed);
        const [victim, ...others] = cluster.nodes;
        cluster.beat(others[0]);
        cluster.run(1000);
        cluster.stop(victim);
        cluster.run(1000);
        expect(seenBy(cluster, others, victim)).not.toContain("alive");
        cluster.resume(victim);
        cluster.run(1000);
        expect(seenBy(cluster, others, victim)).toEqual(["alive"]);
        expect(others.map((node) => cluster.healthSeenBy(victim, node))).toEqual(
          others.map(() => "alive"),
        );
      }
    },
  );

  it("is marked as failed once the other members confirm each other's suspicion", () => {
    const cluster = settled(3);
    const [victim, ...others] = cluster.nodes;
    cluster.stop(victim);
    cluster.run(3000);
    expect(seenBy(cluster, others, victim)).toEqual(["failed"]);
  });

  it("is marked as failed even if the datagrams of the other members were lost at first", () => {
    for (const seed of SEEDS) {
      const cluster = settled(3, seed);
      const [victim, ...others] = cluster.nodes;
      cluster.stop(victim);
      cluster.lossRate = 1;
      cluster.run(2000);
      cluster.lossRate = 0;
      cluster.run(3000);
      expect(seenBy(cluster, others, victim)).toEqual(["failed"]);
    }
  });
});

describe("a member that was killed", () => {
  it.each([3, 16])(
    "is suspected by all other members of a cluster of %i within a second",
    (size) => {
      for (const seed of SEEDS.slice(0, 5)) {
        const cluster = new ProbedCluster(size, seed);
        cluster.run(2000);
        const [victim, ...others] = cluster.nodes;
        cluster.kill(victim);
        cluster.run(1000);
        expect(seenBy(cluster, others, victim)).not.toContain("alive");
      }
    },
  );
});

describe("no live member is suspected", () => {
  it("while one datagram in ten is lost", () => {
    for (const seed of SEEDS) {
      const cluster = settled(5, seed);
      cluster.lossRate = 0.1;
      cluster.run(60_000);
      expect(cluster.nodes.flatMap(({ changes }) => changes).map(({ health }) => health)).toEqual(
        cluster.nodes
          .flatMap((node) => cluster.nodes.filter((other) => other !== node))
          .map(() => {
            return "alive";
          }),
      );
    }
  });

  it("by a node whose direct path to that member is blocked, provided that a third node can reach the member", () => {
    const cluster = settled(3);
    const [here, there] = cluster.nodes;
    cluster.cut.add(`${here.id} ${there.id}`);
    cluster.cut.add(`${there.id} ${here.id}`);
    cluster.run(10_000);
    expect(cluster.healthSeenBy(here, there)).toBe("alive");
  });

  it("by a node that receives no UDP datagrams but still receives data on its TCP links", () => {
    const cluster = settled(3);
    const [deaf, ...others] = cluster.nodes;
    for (const { id } of others) cluster.cut.add(`${id} ${deaf.id}`);
    for (let round = 0; round < 100; round++) {
      for (const { id } of others) deaf.link.set(id, (deaf.link.get(id) ?? 0) + 1);
      cluster.run(100);
    }
    expect(others.map((node) => cluster.healthSeenBy(deaf, node))).toEqual(["alive", "alive"]);
  });

  it("by a node that has just resumed from a pause of its own", () => {
    const cluster = settled(5);
    const [stopped, ...others] = cluster.nodes;
    cluster.stop(stopped);
    cluster.run(5000);
    cluster.resume(stopped);
    cluster.run(2000);
    const suspected = stopped.changes.filter(({ health }) => health !== "alive");
    expect(suspected).toEqual([]);
    expect(others.map((node) => cluster.healthSeenBy(stopped, node))).toEqual(
      others.map(() => "alive"),
    );
  });
});

describe("a leader", () => {
  it("that is paused is suspected by all followers in less than the election timeout of 500 ms", () => {
    for (const seed of SEEDS) {
      const cluster = settled(3, seed);
      const [leader, ...others] = cluster.nodes;
      const sinceMs = cluster.nowMs;
      cluster.stop(leader);
      silence(cluster, leader, 450);
      for (const { leaderSuspectedMs } of others) {
        expect(leaderSuspectedMs).toHaveLength(1);
        expect(leaderSuspectedMs[0] - sinceMs).toBeGreaterThanOrEqual(160);
      }
    }
  });

  it("that pauses repeatedly is suspected within 350 ms every time", () => {
    const cluster = settled(3);
    const [leader, follower] = cluster.nodes;
    const tookMs = Array.from({ length: 8 }, () => {
      const sinceMs = cluster.nowMs;
      cluster.stop(leader);
      silence(cluster, leader, 600);
      cluster.resume(leader);
      cluster.run(2000);
      return follower.leaderSuspectedMs.splice(0)[0] - sinceMs;
    });
    expect(Math.max(...tookMs)).toBeLessThan(350);
  });

  it("is not suspected while its TCP links carry data, even if its UDP datagrams are lost", () => {
    const cluster = settled(3);
    const [leader, ...others] = cluster.nodes;
    for (const { id } of others) cluster.cut.add(`${leader.id} ${id}`);
    for (let round = 0; round < 100; round++) {
      cluster.lead(leader);
      cluster.run(50);
    }
    expect(others.flatMap(({ leaderSuspectedMs }) => leaderSuspectedMs)).toEqual([]);
  });

  it("is not suspected by a follower that it cannot reach, provided that it can still reach another follower", () => {
    const cluster = settled(3);
    const [leader, here] = cluster.nodes;
    cluster.cut.add(`${leader.id} ${here.id}`);
    silence(cluster, leader, 1000);
    expect(here.leaderSuspectedMs).toEqual([]);
  });
});

describe("the number of datagrams that an idle node sends", () => {
  it.each([3, 16, 64])("averages at most 12 per second in a cluster of %i members", (size) => {
    const cluster = new ProbedCluster(size);
    // Members send extra pings until they have measured each other's response times, so let that phase end before counting.
    cluster.run(SETTLED_MS + size * 500);
    const sent = (): number => cluster.nodes.reduce((sum, node) => sum + node.sent, 0);
    const before = sent();
    cluster.run(2000);
    // Each node sends five pings per second, and about as many responses.
    expect((sent() - before) / size / 2).toBeLessThanOrEqual(12);
  });
});
