/** CLUSTER and its help. */
import { container } from "../../../engine/commands/builders.ts";
import { edge } from "../edge-command.ts";
import type { ContainerCommand, EdgeCommand } from "../../../engine/commands/command.ts";
import { replyHelp } from "../../../engine/commands/registry/help.ts";
import {
  clusterInfo,
  clusterKeyslot,
  clusterMyid,
  clusterMyshardid,
  clusterNodes,
  clusterReplicas,
  clusterShards,
  clusterSlaves,
  clusterSlots,
} from "./topology-commands.ts";
import { clusterMigrateslots } from "./cluster-migrateslots.ts";

const LINES: readonly string[] = [
  "INFO",
  "    Return information about the cluster.",
  "KEYSLOT <key>",
  "    Return the hash slot for <key>.",
  "MIGRATESLOTS SLOTSRANGE <start> <end> [<start> <end> ...] NODE <node-id>",
  "    Move slots to the shard of <node-id>.",
  "MYID",
  "    Return the node id.",
  "NODES",
  "    Return cluster configuration seen by node. Output format:",
  "    <id> <ip:port> <flags> <master> <pings> <pongs> <epoch> <link> <slot> ...",
  "REPLICAS <node-id>",
  "    Return <node-id> replicas.",
  "SLOTS",
  "    Return information about slots range mappings. Each range is made of:",
  "    start, end, master and replicas IP addresses, ports and ids",
  "SHARDS",
  "    Return information about slot range mappings and the nodes associated with them.",
];

/** CLUSTER HELP */
const clusterHelp: EdgeCommand = edge("cluster|help", "cluster", {
  summary: "Returns help text for the subcommands",
  complexity: "O(1)",
  since: "5.0.0",
  arity: 2,
  flags: ["loading", "stale"],
  run: (context) => replyHelp(context, "CLUSTER", LINES),
});

/** CLUSTER: the topology for cluster clients and tools, also without shards (see ../presentation.ts). */
export const cluster: ContainerCommand = container("cluster", "cluster", {
  summary: "A container for commands that describe the cluster",
  complexity: "Depends on the subcommand",
  since: "3.0.0",
  arity: -2,
  subcommands: [
    clusterHelp,
    clusterInfo,
    clusterKeyslot,
    clusterMigrateslots,
    clusterMyid,
    clusterMyshardid,
    clusterNodes,
    clusterReplicas,
    clusterShards,
    clusterSlaves,
    clusterSlots,
  ],
});
