/** The contents of the recorded sharded cluster, and how its two nodes are started. */
import { join } from "node:path";
import { FERRITE } from "../../e2e/harness/cluster.ts";
import { ShardedCluster } from "../../e2e/harness/sharded-cluster.ts";

export const KEYS: readonly string[] = Array.from({ length: 20 }, (_, index) => `key${index}`);
export const LIBRARY = "#!lua name=sample\nredis.register_function('one', function() return 1 end)";

/** The data directories are `folder/s0n1` and `folder/s1n1`. */
export function clusterIn(folder: string, program: string = FERRITE): ShardedCluster {
  return new ShardedCluster({ dataDir: (name) => join(folder, name), programOf: () => program });
}
