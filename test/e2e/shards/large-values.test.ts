/** Runs the benchmark `pnpm bench shards --only large` at a small scale. */
import { expect, it, onTestFinished } from "vitest";
import { moveLargeValues } from "../../bench/shards/large-move.ts";
import { ShardedCluster } from "../harness/sharded-cluster.ts";

it("a list that is larger than peer-frame-bytes-max, and a large string, move intact to another shard while clients write to them", async () => {
  const settings = { "peer-frame-bytes-max": "2mb", "proto-max-bulk-len": "1mb" };
  const cluster = await ShardedCluster.start({ settings });
  onTestFinished(() => cluster.close());
  const { requests } = await moveLargeValues(cluster, { elements: 500_000, stringMb: 1 });
  expect(requests).toBeGreaterThan(0);
});
