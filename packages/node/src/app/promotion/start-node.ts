/** Starts a node. A standby node that has been ordered to leave its cluster does that first. */
import { NodeFileSystem } from "@ferrite/storage";
import { loadOrder } from "../startup/identity/promotion-file.ts";
import type { NodeHandle, StartNodeOptions } from "../startup/node-handle.ts";
import { silentLogger, startNode as startInCluster } from "../startup/start-node.ts";

/** See `startNode` in app/startup. */
export async function startNode(options: StartNodeOptions): Promise<NodeHandle> {
  const { config, logger = silentLogger() } = options;
  const order = loadOrder(new NodeFileSystem(), config.dataDir);
  if (order !== null) {
    // Other nodes do not load the recovery code.
    const { leaveCluster } = await import("./leave-cluster.ts");
    await leaveCluster(order, config, logger);
  }
  return startInCluster({ ...options, logger });
}
