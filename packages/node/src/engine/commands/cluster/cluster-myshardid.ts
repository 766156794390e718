import { REDIS_8_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { toolNodeId } from "./tool-node-id.ts";

/** CLUSTER MYSHARDID */
export const clusterMyshardid: EdgeCommand = {
  kind: "edge",
  name: "cluster|myshardid",
  summary: "Returns the ID of this node's shard",
  complexity: "O(1)",
  since: "7.2.0",
  group: "cluster",
  arity: 2,
  needsLevel: REDIS_8_LEVEL,
  flags: ["stale"],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  tips: ["nondeterministic_output"],
  run: ({ reply, server }) => reply.bulkText(toolNodeId(server.replica.clusterId)),
};
