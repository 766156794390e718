/** The CLUSTER subcommands that describe nodes, shards and slots. */
import { LEVEL_0_2 } from "../../../engine/feature-level.ts";
import { countSlots, slotOf, formatSlots } from "../../../engine/shards/slots.ts";
import { splitAddress } from "../../../engine/commands/arguments/host-and-port.ts";
import { edge, type EdgeContext } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { toolNodeId, listShards, type ListedNode, type ListedShard } from "./topology.ts";
import { replyValue, type ReplyFields, type ReplyValue } from "../replies.ts";
import type { MemberHealth } from "../../../cluster/replica/members/liveness-view.ts";
import { quotedArgument } from "../../../engine/commands/registry/refusal.ts";

/** Tools expect the cluster bus at the client port plus this. */
const TOOL_BUS_PORT_OFFSET = 10_000;

/** The flags of Redis: `fail?` if the queried node cannot reach a node, and `fail` if other nodes cannot either. */
const FAILURE_FLAGS: Readonly<Record<MemberHealth, string>> = {
  unknown: "",
  alive: "",
  suspected: ",fail?",
  failed: ",fail",
};

/**
 * <id> <ip:port@cport> <flags> <master> <ping-sent> <pong-recv> <config-epoch> <link-state> [<slots>]
 *
 * Member names are omitted, because clients would take a name after `cport` for a hostname and prefer it to the
 * address.
 */
export function nodeLine(node: ListedNode, { masterId, epoch, slots }: ListedShard): string {
  const { host, port } = splitAddress(node.address);
  const isMaster = node.id === masterId;
  const role = isMaster ? "master" : "slave";
  const { health, pingSentMs, pongReceivedMs } = node.liveness;
  const fields = [
    toolNodeId(node.id),
    `${host}:${port}@${port === 0 ? 0 : port + TOOL_BUS_PORT_OFFSET}`,
    node.isSelf ? `myself,${role}` : `${role}${FAILURE_FLAGS[health]}`,
    isMaster || masterId === null ? "-" : toolNodeId(masterId),
    pingSentMs ?? 0,
    pongReceivedMs ?? 0,
    epoch,
    node.isConnected ? "connected" : "disconnected",
  ];
  if (isMaster && slots.length > 0) fields.push(formatSlots(slots));
  return fields.join(" ");
}

/** CLUSTER REPLICAS and SLAVES: lines as in CLUSTER NODES. */
export function replyReplicas(context: EdgeContext): void {
  const { argv, reply } = context;
  for (const shard of listShards(context)) {
    const asked = shard.nodes.find(({ id }) => toolNodeId(id) === argv.latin1(2));
    if (asked === undefined) continue;
    if (asked.id !== shard.masterId) return reply.error("ERR The specified node is not a master");
    reply.array(shard.nodes.length - 1);
    for (const node of shard.nodes) if (node !== asked) reply.bulkText(nodeLine(node, shard));
    return;
  }
  reply.error(`ERR Unknown node ${quotedArgument(argv, 2)}`);
}

const FACTS = { group: "cluster", since: "3.0.0", flags: ["stale"] } as const;

/** CLUSTER INFO: as with `cluster-require-full-coverage no`, the failure of another shard leaves the state `ok`. */
export const clusterInfo: EdgeCommand = edge("cluster|info", FACTS, {
  summary: "Returns information about the state of the cluster",
  differs:
    "`cluster_state` says whether this node's shard accepts writes; an unsharded cluster is " +
    "reported as one shard that owns every slot",
  tips: ["nondeterministic_output"],
  run: (context) => {
    const lines = infoLines(context).map(([name, value]) => `${name}:${value}\r\n`);
    context.reply.verbatim("txt", lines.join(""));
  },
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

export const clusterMyid: EdgeCommand = edge("cluster|myid", FACTS, {
  summary: "Returns the ID of this node",
  run: ({ reply, server }) => reply.bulkText(toolNodeId(server.replica.nodeId)),
});

export const clusterMyshardid: EdgeCommand = edge("cluster|myshardid", FACTS, {
  summary: "Returns the ID of this node's shard",
  since: "7.2.0",
  needsLevel: LEVEL_0_2,
  tips: ["nondeterministic_output"],
  run: ({ reply, server }) => reply.bulkText(toolNodeId(server.replica.clusterId)),
});

export const clusterNodes: EdgeCommand = edge("cluster|nodes", FACTS, {
  summary: "Returns the cluster configuration, one line per node",
  differs: "a shard's leader is the master of its slots, and the other members are its replicas",
  complexity: "O(N) where N is the number of nodes",
  tips: ["nondeterministic_output"],
  run: (context) => {
    const lines = listShards(context).flatMap((shard) =>
      shard.nodes.map((node) => `${nodeLine(node, shard)}\n`),
    );
    context.reply.verbatim("txt", lines.join(""));
  },
});

export const clusterReplicas: EdgeCommand = edge("cluster|replicas", "cluster", {
  summary: "Returns information about the replicas of a node",
  differs: "a shard's other members are the replicas of its leader",
  complexity: "O(N) where N is the number of nodes",
  since: "5.0.0",
  flags: ["admin", "stale"],
  syntax: "node-id",
  tips: ["nondeterministic_output"],
  run: replyReplicas,
});

export const clusterSlaves: EdgeCommand = edge("cluster|slaves", FACTS, {
  summary: "Returns information about the replicas of a node",
  differs: "a shard's other members are the replicas of its leader",
  complexity: "O(N) where N is the number of nodes",
  flags: ["admin", "stale"],
  syntax: "node-id",
  tips: ["nondeterministic_output"],
  deprecatedSince: "5.0.0",
  replacedBy: "`CLUSTER REPLICAS`",
  run: replyReplicas,
});

export const clusterShards: EdgeCommand = edge("cluster|shards", FACTS, {
  summary: "Returns the mapping of hash slots to shards",
  differs: "an unsharded cluster is one shard that contains all nodes",
  complexity: "O(N) where N is the number of nodes",
  since: "7.0.0",
  tips: ["nondeterministic_output"],
  run: (context) => {
    const shards = listShards(context).map(({ slots, nodes, masterId }) => ({
      slots: slots.flat(),
      nodes: nodes.map((node) => shardNode(node, node.id === masterId)),
    }));
    replyValue(context.reply, shards);
  },
});

function shardNode(node: ListedNode, isMaster: boolean): ReplyValue {
  const { host, port } = splitAddress(node.clientAddress);
  return {
    id: toolNodeId(node.id),
    port,
    "tls-port": node.tlsAddress === null ? undefined : splitAddress(node.tlsAddress).port,
    ip: host,
    endpoint: host,
    role: isMaster ? "master" : "replica",
    "replication-offset": node.offset,
    health: node.isConnected ? "online" : "fail",
    ...zoneOf(node),
  };
}

function zoneOf({ zone }: ListedNode): ReplyFields {
  return zone === "" ? {} : { "availability-zone": zone };
}

/** CLUSTER SLOTS: in an unsharded cluster it is empty while there is no leader. */
export const clusterSlots: EdgeCommand = edge("cluster|slots", FACTS, {
  summary: "Returns the mapping of hash slot ranges to nodes",
  differs: "a shard's leader comes first; an unsharded cluster has one range",
  complexity: "O(N) where N is the number of nodes",
  history: [
    ["4.0.0", "Added node IDs."],
    ["7.0.0", "Added networking metadata."],
  ],
  tips: ["nondeterministic_output"],
  deprecatedSince: "7.0.0",
  replacedBy: "`CLUSTER SHARDS`",
  run: (context) => {
    const { reply } = context;
    const rows = listShards(context).flatMap(({ slots, nodes, masterId }) => {
      const master = nodes.find(({ id }) => id === masterId);
      if (master === undefined) return [];
      // Cluster clients connect to every listed replica, so omit failed ones, as Redis does.
      const replicas = nodes.filter((node) => node !== master && node.isConnected);
      return slots.map(([first, last]) => ({ first, last, nodes: [master, ...replicas] }));
    });
    const sorted = rows.toSorted((one, other) => one.first - other.first);
    replyValue(
      reply,
      sorted.map(({ first, last, nodes }) => [first, last, ...nodes.map(slotNode)]),
    );
  },
});

function slotNode(node: ListedNode): ReplyValue {
  const { host, port } = splitAddress(node.address);
  return [host, port, toolNodeId(node.id), zoneOf(node)];
}

export const clusterKeyslot: EdgeCommand = edge("cluster|keyslot", FACTS, {
  summary: "Returns the slot of a key",
  complexity: "O(N) where N is the number of bytes in the key",
  syntax: "key:string",
  run: ({ argv, reply }) => reply.integer(slotOf(argv.bytes(2))),
});
