/** The time of the log, by which linearizable reads know what has expired for good. */
import { expect, it } from "vitest";
import { TestCluster, type TestNode } from "./cluster.ts";

function confirmTime(cluster: TestCluster, node: TestNode): string | null {
  const answers: (string | null)[] = [];
  node.replica.confirmTime((errorText) => answers.push(errorText));
  expect(answers).toEqual([]);
  cluster.runUntil("an answer", () => answers.length > 0);
  return answers[0];
}

it("is brought up to now through any node", () => {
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

it("is not confirmed to a node that is cut off, which speaks of no write", () => {
  const cluster = new TestCluster(3);
  cluster.settle();
  const [alone] = cluster.followers();
  cluster.isolate(alone);
  // The first is given up after a while, the second is not taken.
  for (let time = 0; time < 2; time++) {
    expect(confirmTime(cluster, alone)).toMatch(/^CLUSTERDOWN a key of this read has just expired/);
  }
});
