import { expect, it, onTestFinished } from "vitest";
import { TestCluster } from "./harness/cluster.ts";
import { countStaleReads } from "./load/stale-reads.ts";

it("lease reads see every write that another node has just acknowledged", async () => {
  const settings = { "read-consistency": "lease", "lease-reads": "yes" };
  const cluster = await TestCluster.start({ settings });
  onTestFinished(() => cluster.close());
  expect(await countStaleReads(cluster, 20_000)).toBe(0);
});
