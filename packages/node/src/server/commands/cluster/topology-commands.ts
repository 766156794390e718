/** The CLUSTER subcommands that describe nodes, shards and slots. */
import { LEVEL_0_2 } from "../../../engine/feature-level.ts";
import type { Reply } from "../../../engine/resp/reply.ts";
import { countSlots, slotOf } from "../../../engine/shards/slots.ts";
import { splitAddress } from "../../../engine/commands/arguments/host-and-port.ts";
import { arg } from "../../../engine/commands/builders.ts";
import { edge, type EdgeContext } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { unlessProbing } from "../presentation.ts";
import { nodeLine, replyReplicas } from "./node-line.ts";
import { toolNodeId } from "./tool-node-id.ts";
import { listShards, type ListedNode, type ListedShard } from "./topology.ts";

/** CLUSTER INFO: as with `cluster-require-full-coverage no`, the failure of another shard leaves the state `ok`. */
export const clusterInfo: EdgeCommand = edge("cluster|info", "cluster", {
  summary: "Returns information about the state of the cluster",
  differs:
    "`cluster_state` says whether this node's shard accepts writes; an unsharded cluster is " +
    "reported as one shard that owns every slot",
  complexity: "O(1)",
  since: "3.0.0",
  arity: 2,
  flags: ["stale"],
  tips: ["nondeterministic_output"],
  run: unlessProbing((context) => {
    const lines = infoLines(context).map(([name, value]) => `${name}:${value}\r\n`);
    context.reply.verbatim("txt", lines.join(""));
  }),
});

function infoLines(context: EdgeContext): readonly (readonly [string, string | number])[] {
  const { replica, shards: view } = context.server;
  const shards = listShards(context);
  const writable = replica.writeRefusal() === null && !view.isMinority;
  const slotsOf = (some: readonly ListedShard[]): number =>
    countSlots(some.flatMap(({ slots }) => slots));
  const own = shards.filter(({ nodes }) => !view.isSharded || nodes.some(({ isSelf }) => isSelf));
  const suspected = slotsOf(shards.filter((shard) => !shard.isInContact && !own.includes(shard)));
  const failed = writable ? 0 : slotsOf(own);
  const epoch = replica.term() + (view.slots.record?.epoch ?? 0);
  return [
    ["cluster_state", writable ? "ok" : "fail"],
    ["cluster_slots_assigned", slotsOf(shards)],
    ["cluster_slots_ok", slotsOf(shards) - suspected - failed],
    ["cluster_slots_pfail", suspected],
    ["cluster_slots_fail", failed],
    ["cluster_known_nodes", shards.flatMap(({ nodes }) => nodes).length],
    ["cluster_size", shards.filter(({ slots }) => slots.length > 0).length],
    ["cluster_current_epoch", Math.max(epoch, ...shards.map((shard) => shard.epoch))],
    ["cluster_my_epoch", epoch],
    ["cluster_stats_messages_sent", 0],
    ["cluster_stats_messages_received", 0],
    ["total_cluster_links_buffer_limit_exceeded", 0],
  ];
}

/** CLUSTER MYID */
export const clusterMyid: EdgeCommand = edge("cluster|myid", "cluster", {
  summary: "Returns the ID of this node",
  complexity: "O(1)",
  since: "3.0.0",
  arity: 2,
  flags: ["stale"],
  run: ({ reply, server }) => reply.bulkText(toolNodeId(server.replica.nodeId)),
});

/** CLUSTER MYSHARDID */
export const clusterMyshardid: EdgeCommand = edge("cluster|myshardid", "cluster", {
  summary: "Returns the ID of this node's shard",
  complexity: "O(1)",
  since: "7.2.0",
  arity: 2,
  needsLevel: LEVEL_0_2,
  flags: ["stale"],
  tips: ["nondeterministic_output"],
  run: ({ reply, server }) => reply.bulkText(toolNodeId(server.replica.clusterId)),
});

/** CLUSTER NODES */
export const clusterNodes: EdgeCommand = edge("cluster|nodes", "cluster", {
  summary: "Returns the cluster configuration, one line per node",
  differs: "a shard's leader is the master of its slots, and the other members are its replicas",
  complexity: "O(N) where N is the number of nodes",
  since: "3.0.0",
  arity: 2,
  flags: ["stale"],
  tips: ["nondeterministic_output"],
  run: unlessProbing((context) => {
    const lines = listShards(context).flatMap((shard) =>
      shard.nodes.map((node) => `${nodeLine(node, shard)}\n`),
    );
    context.reply.verbatim("txt", lines.join(""));
  }),
});

/** CLUSTER REPLICAS node-id */
export const clusterReplicas: EdgeCommand = edge("cluster|replicas", "cluster", {
  summary: "Returns information about the replicas of a node",
  differs: "a shard's other members are the replicas of its leader",
  complexity: "O(N) where N is the number of nodes",
  since: "5.0.0",
  arity: 3,
  flags: ["admin", "stale"],
  arguments: [arg("node-id", "string")],
  tips: ["nondeterministic_output"],
  run: replyReplicas,
});

/** CLUSTER SLAVES node-id */
export const clusterSlaves: EdgeCommand = edge("cluster|slaves", "cluster", {
  summary: "Returns information about the replicas of a node",
  differs: "a shard's other members are the replicas of its leader",
  complexity: "O(N) where N is the number of nodes",
  since: "3.0.0",
  arity: 3,
  flags: ["admin", "stale"],
  arguments: [arg("node-id", "string")],
  tips: ["nondeterministic_output"],
  docFlags: ["deprecated"],
  deprecatedSince: "5.0.0",
  replacedBy: "`CLUSTER REPLICAS`",
  run: replyReplicas,
});

/** CLUSTER SHARDS */
export const clusterShards: EdgeCommand = edge("cluster|shards", "cluster", {
  summary: "Returns the mapping of hash slots to shards",
  differs: "an unsharded cluster is one shard that contains all nodes",
  complexity: "O(N) where N is the number of nodes",
  since: "7.0.0",
  arity: 2,
  flags: ["stale"],
  tips: ["nondeterministic_output"],
  run: unlessProbing((context) => {
    const { reply } = context;
    const shards = listShards(context);
    reply.array(shards.length);
    for (const { slots, nodes, masterId } of shards) {
      reply.map(2);
      reply.bulkText("slots");
      reply.array(2 * slots.length);
      for (const slot of slots.flat()) reply.integer(slot);
      reply.bulkText("nodes");
      reply.array(nodes.length);
      for (const node of nodes) replyShardNode(reply, node, node.id === masterId);
    }
  }),
});

function replyShardNode(reply: Reply, node: ListedNode, isMaster: boolean): void {
  const { host, port } = splitAddress(node.clientAddress);
  reply.map(7 + Number(node.tlsAddress !== null) + Number(node.zone !== ""));
  reply.bulkText("id");
  reply.bulkText(toolNodeId(node.id));
  reply.bulkText("port");
  reply.integer(port);
  if (node.tlsAddress !== null) {
    reply.bulkText("tls-port");
    reply.integer(splitAddress(node.tlsAddress).port);
  }
  reply.bulkText("ip");
  reply.bulkText(host);
  reply.bulkText("endpoint");
  reply.bulkText(host);
  reply.bulkText("role");
  reply.bulkText(isMaster ? "master" : "replica");
  reply.bulkText("replication-offset");
  reply.integer(node.offset);
  reply.bulkText("health");
  reply.bulkText(node.isConnected ? "online" : "fail");
  replyZone(reply, node);
}

function replyZone(reply: Reply, { zone }: ListedNode): void {
  if (zone === "") return;
  reply.bulkText("availability-zone");
  reply.bulkText(zone);
}

/** CLUSTER SLOTS: in an unsharded cluster it is empty while there is no leader. */
export const clusterSlots: EdgeCommand = edge("cluster|slots", "cluster", {
  summary: "Returns the mapping of hash slot ranges to nodes",
  differs: "a shard's leader comes first; an unsharded cluster has one range",
  complexity: "O(N) where N is the number of nodes",
  since: "3.0.0",
  arity: 2,
  flags: ["stale"],
  history: [
    ["4.0.0", "Added node IDs."],
    ["7.0.0", "Added networking metadata."],
  ],
  tips: ["nondeterministic_output"],
  docFlags: ["deprecated"],
  deprecatedSince: "7.0.0",
  replacedBy: "`CLUSTER SHARDS`",
  run: unlessProbing((context) => {
    const { reply } = context;
    const rows = listShards(context).flatMap(({ slots, nodes, masterId }) => {
      const master = nodes.find(({ id }) => id === masterId);
      if (master === undefined) return [];
      // Cluster clients connect to every listed replica, so omit failed ones, as Redis does.
      const replicas = nodes.filter((node) => node !== master && node.isConnected);
      return slots.map(([first, last]) => ({ first, last, nodes: [master, ...replicas] }));
    });
    reply.array(rows.length);
    for (const { first, last, nodes } of rows.toSorted((one, other) => one.first - other.first)) {
      reply.array(nodes.length + 2);
      reply.integer(first);
      reply.integer(last);
      for (const node of nodes) replySlotNode(reply, node);
    }
  }),
});

function replySlotNode(reply: Reply, node: ListedNode): void {
  const { host, port } = splitAddress(node.address);
  reply.array(4);
  reply.bulkText(host);
  reply.integer(port);
  reply.bulkText(toolNodeId(node.id));
  reply.map(Number(node.zone !== ""));
  replyZone(reply, node);
}

/** CLUSTER KEYSLOT key */
export const clusterKeyslot: EdgeCommand = edge("cluster|keyslot", "cluster", {
  summary: "Returns the slot of a key",
  complexity: "O(N) where N is the number of bytes in the key",
  since: "3.0.0",
  arity: 3,
  flags: ["stale"],
  arguments: [arg("key", "string")],
  run: ({ argv, reply }) => reply.integer(slotOf(argv.bytes(2))),
});
