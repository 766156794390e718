/**
 * A follower's suspicion that the leader has failed causes an early election if the leader is really gone, and has no effect
 * otherwise.
 */
import { expect, it } from "vitest";
import { TestCluster, type TestNode } from "./cluster.ts";

/** Isolates the leader, calls `notice` for each follower, and returns the virtual time that passes until another node is elected. */
function replacedAfterMs(notice: (follower: TestNode, leaderId: string) => void): number {
  const cluster = new TestCluster(3);
  cluster.settle();
  const leader = cluster.leader();
  const followers = cluster.followers();
  cluster.isolate(leader);
  let passedMs = 0;
  const count = (): void => {
    passedMs++;
    cluster.after(1, count);
  };
  cluster.after(1, count);
  for (const node of followers) notice(node, leader.id);
  cluster.runUntil("another leader", () => {
    return followers.some((node) => node.replica.role() === "leader");
  });
  return passedMs;
}

it("An unreachable leader is replaced in less than a third of the usual time if the followers suspect that it has failed", () => {
  const byTimeoutMs = replacedAfterMs(() => undefined);
  const bySuspicionMs = replacedAfterMs((node, leaderId) => {
    node.replica.leaderSuspected(leaderId);
  });
  expect(bySuspicionMs).toBeLessThan(byTimeoutMs / 3);
});

it("A leader that other nodes still reach stays leader, however often one follower suspects it", () => {
  const cluster = new TestCluster(3);
  cluster.settle();
  const leader = cluster.leader();
  const [mistaken] = cluster.followers();
  const term = leader.replica.core.term();
  for (let times = 0; times < 50; times++) {
    mistaken.replica.leaderSuspected(leader.id);
    cluster.run(40);
  }
  cluster.settle();
  expect(cluster.leader()).toBe(leader);
  expect(leader.replica.core.term()).toBe(term);
  expect(mistaken.replica.core.leader()).toBe(leader.id);
});
