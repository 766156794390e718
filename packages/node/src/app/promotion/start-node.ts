/** Starts a node. A standby node that has been ordered to leave its cluster does that first. */
import { NodeFileSystem } from "@ferrite/storage";
import { shardIn } from "../../cluster/standby/promotion-messages.ts";
import { loadOrder } from "../startup/identity/promotion-files.ts";
import {
  silentLogger,
  startNode as startInCluster,
  type NodeHandle,
  type StartNodeOptions,
} from "../startup/start-node.ts";

const PROGRESS_INTERVAL_MS = 1000;

/** See `startNode` in app/startup. */
export async function startNode(options: StartNodeOptions): Promise<NodeHandle> {
  const { config, logger = silentLogger() } = options;
  const order = loadOrder(new NodeFileSystem(), config.dataDir, config.nodeName);
  let lostKeyList = "";
  if (order !== null) {
    // Other nodes do not load the recovery code.
    const { leaveCluster } = await import("./leave-cluster.ts");
    // Without these reports, systemd would kill the node after a minute, at every attempt.
    const report = (): void => options.onProgress?.("promoting the standby");
    const timer = setInterval(report, PROGRESS_INTERVAL_MS);
    report();
    lostKeyList = await leaveCluster(order, config, logger).finally(() => clearInterval(timer));
  }
  // The configuration lacks a region that was set with CONFIG SET, and the new cluster admits only nodes of its own region.
  const { region } = order && shardIn(order.plan, config.nodeName) ? order.plan : config;
  return startInCluster({ ...options, config: { ...config, region }, logger }, lostKeyList);
}
