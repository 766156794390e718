import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { nodeLine } from "./node-line.ts";

/** CLUSTER NODES: a line per member; the leader is the master that has all slots. */
export const clusterNodes: EdgeCommand = {
  kind: "edge",
  name: "cluster|nodes",
  summary: "Returns the cluster configuration, one line per node",
  differs: "the leader is the master of every slot, the others are its replicas",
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
  run: ({ reply, server }) => {
    const { replica } = server;
    const lines = replica.members().map((member) => `${nodeLine(member, replica)}\n`);
    reply.verbatim("txt", lines.join(""));
  },
};
