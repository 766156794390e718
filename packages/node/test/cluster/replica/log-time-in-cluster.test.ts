/**
 * Asks the node to advance the time that is recorded in the Raft log, and returns the error text or null. A linearizable read
 * relies on that time to know that a key has definitely expired.
 */
import { expect, it } from "vitest";
import { TestCluster, type TestNode } from "./cluster.ts";

function confirmTime(cluster: TestCluster, node: TestNode): string | null {
  const results: (string | null)[] = [];
  node.replica.confirmTime((errorText) => results.push(errorText));
  expect(results).toEqual([]);
  cluster.runUntil("an answer", () => results.length > 0);
  return results[0];
}

it("any node can advance the time that is recorded in the Raft log to the current time", () => {
  const cluster = new TestCluster(3);
  cluster.settle();
  for (const node of [cluster.leader(), ...cluster.followers()]) {
    cluster.run(1000);
    const askedAtMs = node.replica.logicalNowMs();
    expect(node.replica.agreedTimeMs()).toBeLessThan(askedAtMs);
    expect(confirmTime(cluster, node)).toBeNull();
    expect(node.replica.agreedTimeMs()).toBeGreaterThanOrEqual(askedAtMs);
  }
});

it("a partitioned node replies CLUSTERDOWN to a read because it cannot confirm that the key has expired", () => {
  const cluster = new TestCluster(3);
  cluster.settle();
  const [alone] = cluster.followers();
  cluster.isolate(alone);
  // Two attempts cover both ways of failing: the first times out, and the second is refused.
  for (let time = 0; time < 2; time++) {
    expect(confirmTime(cluster, alone)).toMatch(/^CLUSTERDOWN a key of this read has just expired/);
  }
});
