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
import { helpCommand } from "../../../engine/commands/registry/help.ts";
import { LEVEL_0_2 } from "../../../engine/feature-level.ts";
import { joinSlots, SLOT_LAST } from "../../../engine/shards/slots.ts";
import { proposeShardChange } from "../ferrite/shard.ts";
import { quotedArgument } from "../../../engine/commands/registry/refusal.ts";
import { onlyInClusterMode } from "./standalone-refusals.ts";
import { toolNodeId } from "./topology.ts";

const SYNTAX = "ERR syntax error: expected SLOTSRANGE start end [start end ...] NODE node-id";

export const clusterMigrateslots: EdgeCommand = edge("cluster|migrateslots", "cluster", {
  answersLater: true,
  summary: "Starts to move ranges of slots to the shard of a node",
  differs: "is Valkey's command, with one target; any node accepts it",
  complexity: "O(N) where N is the number of slot ranges",
  since: "9.0.0",
  needsLevel: LEVEL_0_2,
  flags: ["admin", "noscript", "stale"],
  syntax: "SLOTSRANGE <range: start-slot:integer end-slot:integer>... NODE node-id",
  run(context) {
    const { argv, reply, server } = context;
    const nodeAt = argv.count - 2;
    if (!argv.isWord(2, "SLOTSRANGE") || !argv.isWord(nodeAt, "NODE") || nodeAt % 2 === 0) {
      return reply.error(SYNTAX);
    }
    const ranges: [number, number][] = [];
    for (let at = 3; at < nodeAt; at += 2) {
      const [first, last] = [readSlot(argv.latin1(at)), readSlot(argv.latin1(at + 1))];
      if (first === null || last === null) return reply.error("ERR Invalid or out of range slot");
      if (first > last) {
        return reply.error(
          `ERR start slot number ${first} is greater than end slot number ${last}`,
        );
      }
      ranges.push([first, last]);
    }
    const { shards } = server;
    const map = shards.slots.record?.map;
    if (map === undefined)
      return reply.error("ERR this cluster is not sharded; see `ferrite shard`");
    const nodeId = argv.latin1(nodeAt + 1);
    const target = map.shards.find(({ id }) =>
      shards.statusOf(id).nodes.some((node) => toolNodeId(node.id) === nodeId),
    );
    if (target === undefined) {
      return reply.error(`ERR Unknown node ${quotedArgument(argv, nodeAt + 1)}`);
    }
    proposeShardChange(context, { kind: "move", slots: joinSlots(ranges), to: target.id });
  },
});

function readSlot(text: string): number | null {
  return /^\d{1,5}$/.test(text) && Number(text) <= SLOT_LAST ? Number(text) : null;
}

const FACTS = { group: "cluster", since: "3.0.0", categories: ["connection"] } as const;

const asking: EdgeCommand = edge("asking", FACTS, {
  summary: "Signals that the next command follows an ASK redirect",
  differs: "has no effect, because slots move atomically and no `ASK` is ever sent",
  flags: ["fast"],
  run: ({ reply }) => reply.ok(),
});

const readonly: EdgeCommand = edge("readonly", FACTS, {
  summary: "Allows reads from a replica",
  differs: "has no effect, because every node serves all keys of its shard",
  flags: ["loading", "stale", "fast"],
  run: ({ reply }) => reply.ok(),
});

const readwrite: EdgeCommand = edge("readwrite", FACTS, {
  summary: "Reverts READONLY for the connection",
  differs: "has no effect, because every node serves all keys of its shard",
  flags: ["loading", "stale", "fast"],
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

/** CLUSTER: the topology for cluster clients and tools, on the ports that serve them (see ../presentation.ts). */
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
  ].map(onlyInClusterMode),
});

export const clusterCommands: readonly CommandSpec[] = [
  cluster,
  ...[asking, readonly, readwrite].map(onlyInClusterMode),
];
