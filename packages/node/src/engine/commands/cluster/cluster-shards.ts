import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import type { Reply } from "../../resp/reply.ts";
import { splitAddress } from "../arguments/host-and-port.ts";
import { toolNodeId } from "./tool-node-id.ts";
import { listShards, type ListedNode } from "./topology.ts";

/** CLUSTER SHARDS */
export const clusterShards: EdgeCommand = {
  kind: "edge",
  name: "cluster|shards",
  summary: "Returns the mapping of hash slots to shards",
  differs: "an unsharded cluster is one shard that contains all nodes",
  complexity: "O(N) where N is the number of nodes",
  since: "7.0.0",
  group: "cluster",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["stale"],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  tips: ["nondeterministic_output"],
  run: (context) => {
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
      for (const node of nodes) replyNode(reply, node, node.id === masterId);
    }
  },
};

function replyNode(reply: Reply, node: ListedNode, isMaster: boolean): void {
  const { host, port } = splitAddress(node.clientAddress);
  reply.map(node.tlsAddress === null ? 7 : 8);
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
}
