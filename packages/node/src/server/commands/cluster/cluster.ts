/** CLUSTER, and the commands with which cluster clients choose a node. */
import { container } from "../../../engine/commands/builders.ts";
import { edge } from "../edge-command.ts";
import type {
  ContainerCommand,
  EdgeCommand,
  CommandSpec,
} from "../../../engine/commands/command.ts";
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
import { helpCommand } from "../../../engine/commands/registry/help.ts";

const asking: EdgeCommand = edge("asking", "cluster", {
  summary: "Signals that the next command follows an ASK redirect",
  differs:
    "has no effect and always returns `OK`, because slots move atomically and no `ASK` is ever sent",
  since: "3.0.0",
  flags: ["fast"],
  categories: ["connection"],
  run: ({ reply }) => reply.ok(),
});

const readonly: EdgeCommand = edge("readonly", "cluster", {
  summary: "Allows reads from a replica",
  differs: "has no effect and always returns `OK`, because every node serves all keys of its shard",
  since: "3.0.0",
  flags: ["loading", "stale", "fast"],
  categories: ["connection"],
  run: ({ reply }) => reply.ok(),
});

const readwrite: EdgeCommand = edge("readwrite", "cluster", {
  summary: "Reverts READONLY for the connection",
  differs: "has no effect and always returns `OK`, because every node serves all keys of its shard",
  since: "3.0.0",
  flags: ["loading", "stale", "fast"],
  categories: ["connection"],
  run: ({ reply }) => reply.ok(),
});

const clusterHelp: EdgeCommand = helpCommand("cluster", { group: "cluster", since: "5.0.0" }, [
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
]);

/** CLUSTER: the topology for cluster clients and tools, also without shards (see ../presentation.ts). */
const cluster: ContainerCommand = container("cluster", "cluster", {
  summary: "A container for commands that describe the cluster",
  since: "3.0.0",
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

export const clusterCommands: readonly CommandSpec[] = [asking, cluster, readonly, readwrite];
