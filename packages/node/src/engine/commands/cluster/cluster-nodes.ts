import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { nodeLine } from "./node-line.ts";
import { listShards } from "./topology.ts";

/** CLUSTER NODES: a line per member; the leader of a shard is the master that has its slots. */
export const clusterNodes: EdgeCommand = {
  kind: "edge",
  name: "cluster|nodes",
  summary: "Returns the cluster configuration, one line per node",
  differs: "a shard's leader is the master of its slots, and the other members are its replicas",
  complexity: "O(N) where N is the number of nodes",
  since: "3.0.0",
  group: "cluster",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["stale"],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  tips: ["nondeterministic_output"],
  run: (context) => {
    const lines = listShards(context).flatMap((shard) =>
      shard.nodes.map((node) => `${nodeLine(node, shard)}\n`),
    );
    context.reply.verbatim("txt", lines.join(""));
  },
};
