/** Followers must learn of a slow write's commit before the leader blocks on applying it. */
import { expect, it } from "vitest";
import { TestCluster } from "./cluster.ts";

/** Returns how many followers were sent the commit index of a write before the leader applied that write. */
function notifiedBeforeApply(cluster: TestCluster, mayTakeLong: boolean): number {
  const leader = cluster.leader();
  const index = leader.appliedIndex + 1;
  const reported = new Set<string>();
  cluster.drops = (_from, to, payload) => {
    const isChange = payload.kind === "raft" && payload.message.kind === "append";
    if (isChange && payload.message.commit >= index && leader.appliedIndex < index)
      reported.add(to);
    return false;
  };
  const written = leader.write(0, "SUNIONSTORE", "all", "a", "b");
  if (mayTakeLong) leader.replica.expectLongWrite();
  cluster.runUntil("the answer", () => written.outcome !== null);
  expect(written.outcome).toBe(":0\r\n");
  cluster.run(100);
  return reported.size;
}

it.each([3, 5])(
  "in a cluster of %i, a majority is notified of a commit before the leader applies the write, but only if the write is expected to be slow",
  (size) => {
    const cluster = new TestCluster(size);
    cluster.settle();
    cluster.run(1000);
    expect(notifiedBeforeApply(cluster, false)).toBe(0);
    expect(1 + notifiedBeforeApply(cluster, true)).toBeGreaterThan(size / 2);
    expect(notifiedBeforeApply(cluster, false)).toBe(0);
  },
);
