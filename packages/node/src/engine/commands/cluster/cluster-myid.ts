import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { toolNodeId } from "./tool-node-id.ts";

/** CLUSTER MYID */
export const clusterMyid: EdgeCommand = {
  kind: "edge",
  name: "cluster|myid",
  summary: "Returns the ID of this node",
  complexity: "O(1)",
  since: "3.0.0",
  group: "cluster",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["stale"],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  run: ({ reply, server }) => reply.bulkText(toolNodeId(server.replica.nodeId)),
};
