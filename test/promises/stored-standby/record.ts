/**
 * Records two standby nodes that have stored the order for their promotion. Run it in a checkout of the release, because it writes
 * the order with that checkout's code.
 *
 *     node --conditions=@ferrite/source test/promises/stored-standby/record.ts COMMIT
 */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { NodeFileSystem } from "@ferrite/storage";
import { storeOrder } from "../../../packages/node/src/app/startup/identity/promotion-files.ts";
import { TwoRegions } from "../../e2e/harness/two-regions.ts";

const regions = await TwoRegions.start({ nodes: 2 });
try {
  const [shard] = regions.cluster.shards;
  const west = regions.nodesOf("west");
  const [, clusterId] = await regions.confirmation();
  await shard.call(0, "SET", "greeting", "hello");
  await shard.caughtUp();
  for (const { index } of west) await shard.end(index, "SIGTERM");
  const nodes = west.map(({ name, peerPort }) => ({ name, peerAddress: `127.0.0.1:${peerPort}` }));
  const plan = {
    id: "recorded",
    without: [],
    region: "west",
    shards: [{ id: 0, clusterId, source: west[0].name, nodes }],
  };
  for (const { dataDir } of west) {
    storeOrder(new NodeFileSystem(), dataDir, { plan, orderedAtMs: Date.now(), genesis: null });
  }
  const file = join(import.meta.dirname, `${process.argv[2]}.tar.gz`);
  const names = west.map(({ name }) => name);
  execFileSync("tar", ["--exclude=spare*", "-czf", file, "-C", shard.directory, ...names]);
} finally {
  await regions.close();
}
