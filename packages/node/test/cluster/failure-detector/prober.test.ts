/** Who answers and who does not, as the members find by pinging each other. */
import { describe, expect, it } from "vitest";
import { ProbedCluster, QUIET_MS, type ProbedNode } from "./probed-cluster.ts";

/** Long enough for everybody to have answered everybody. */
const SETTLED_MS = 5000;
const SEEDS = Array.from({ length: 10 }, (_, seed) => seed + 1);

function settled(size: number, seed?: number): ProbedCluster {
  const cluster = new ProbedCluster(size, seed);
  cluster.run(SETTLED_MS);
  return cluster;
}

/** What the others take the member for. */
function seenBy(cluster: ProbedCluster, others: readonly ProbedNode[], of: ProbedNode): unknown[] {
  return [...new Set(others.map((node) => cluster.healthSeenBy(node, of)))];
}

/** Lets the leader fall silent on its links, and time pass. */
function silence(cluster: ProbedCluster, leader: ProbedNode, forMs: number): void {
  cluster.lead(leader);
  for (let silenceMs = 0; silenceMs < forMs; silenceMs += 10) {
    for (const node of cluster.nodes) {
      if (node.leader !== null) node.leader = { id: leader.id, silenceMs, quietMs: QUIET_MS };
    }
    cluster.run(10);
  }
}

describe("a member that stands still", () => {
  it.each([3, 5])("is suspected by all others of %i within a second, and forgiven", (size) => {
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
  });

  it("counts as failed once others say the same", () => {
    const cluster = settled(3);
    const [victim, ...others] = cluster.nodes;
    cluster.stop(victim);
    cluster.run(3000);
    expect(seenBy(cluster, others, victim)).toEqual(["failed"]);
  });

  it("counts as failed also when the others could not talk of it at first", () => {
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
  it.each([3, 16])("is suspected by all others of %i within a second", (size) => {
    for (const seed of SEEDS.slice(0, 5)) {
      const cluster = new ProbedCluster(size, seed);
      cluster.run(2000);
      const [victim, ...others] = cluster.nodes;
      cluster.kill(victim);
      cluster.run(1000);
      expect(seenBy(cluster, others, victim)).not.toContain("alive");
    }
  });
});

describe("nobody is suspected", () => {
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

  it("who is reached by others, when the way from here is cut", () => {
    const cluster = settled(3);
    const [here, there] = cluster.nodes;
    cluster.cut.add(`${here.id} ${there.id}`);
    cluster.cut.add(`${there.id} ${here.id}`);
    cluster.run(10_000);
    expect(cluster.healthSeenBy(here, there)).toBe("alive");
  });

  it("by a node that gets no datagrams, as the links speak", () => {
    const cluster = settled(3);
    const [deaf, ...others] = cluster.nodes;
    for (const { id } of others) cluster.cut.add(`${id} ${deaf.id}`);
    for (let round = 0; round < 100; round++) {
      for (const { id } of others) deaf.link.set(id, (deaf.link.get(id) ?? 0) + 1);
      cluster.run(100);
    }
    expect(others.map((node) => cluster.healthSeenBy(deaf, node))).toEqual(["alive", "alive"]);
  });

  it("by a node that stood still itself", () => {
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
  it("that stands still is given up by all others before an election timeout of 500 ms", () => {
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

  it("that hangs again and again is given up as soon as the first time", () => {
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

  it("is followed on while its link speaks, whatever becomes of datagrams", () => {
    const cluster = settled(3);
    const [leader, ...others] = cluster.nodes;
    for (const { id } of others) cluster.cut.add(`${leader.id} ${id}`);
    for (let round = 0; round < 100; round++) {
      cluster.lead(leader);
      cluster.run(50);
    }
    expect(others.flatMap(({ leaderSuspectedMs }) => leaderSuspectedMs)).toEqual([]);
  });

  it("is followed on by one that it does not reach, as long as it reaches another", () => {
    const cluster = settled(3);
    const [leader, here] = cluster.nodes;
    cluster.cut.add(`${leader.id} ${here.id}`);
    silence(cluster, leader, 1000);
    expect(here.leaderSuspectedMs).toEqual([]);
  });
});

describe("the cost", () => {
  it.each([3, 16, 64])("of a quiet second does not grow with the cluster: %i members", (size) => {
    const cluster = new ProbedCluster(size);
    // Until everybody knows everybody well.
    cluster.run(SETTLED_MS + size * 500);
    const sent = (): number => cluster.nodes.reduce((sum, node) => sum + node.sent, 0);
    const before = sent();
    cluster.run(2000);
    // Five pings and about as many answers.
    expect((sent() - before) / size / 2).toBeLessThanOrEqual(12);
  });
});
