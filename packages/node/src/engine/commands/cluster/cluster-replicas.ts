import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { replyReplicas } from "./reply-replicas.ts";

/** CLUSTER REPLICAS node-id */
export const clusterReplicas: EdgeCommand = {
  kind: "edge",
  name: "cluster|replicas",
  summary: "Returns information about the replicas of a node",
  differs: "a shard's other members are the replicas of its leader",
  complexity: "O(N) where N is the number of nodes",
  since: "5.0.0",
  group: "cluster",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [{ name: "node-id", type: "string" }],
  tips: ["nondeterministic_output"],
  run: replyReplicas,
};
