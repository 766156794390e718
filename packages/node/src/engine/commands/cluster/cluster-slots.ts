import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import type { Reply } from "../../resp/reply.ts";
import { splitAddress } from "../arguments/host-and-port.ts";
import { toolNodeId } from "./tool-node-id.ts";
import { listShards, type ListedNode } from "./topology.ts";

/** CLUSTER SLOTS: in an unsharded cluster it is empty while there is no leader. */
export const clusterSlots: EdgeCommand = {
  kind: "edge",
  name: "cluster|slots",
  summary: "Returns the mapping of hash slot ranges to nodes",
  differs: "a shard's leader comes first; an unsharded cluster has one range",
  complexity: "O(N) where N is the number of nodes",
  since: "3.0.0",
  group: "cluster",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["stale"],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  history: [
    ["4.0.0", "Added node IDs."],
    ["7.0.0", "Added networking metadata."],
  ],
  tips: ["nondeterministic_output"],
  docFlags: ["deprecated"],
  deprecatedSince: "7.0.0",
  replacedBy: "`CLUSTER SHARDS`",
  run: (context) => {
    const { reply, server } = context;
    const rows = listShards(context).flatMap(({ slots, nodes, masterId }) => {
      const master = nodes.find(({ id }) => id === masterId);
      if (master === undefined) return [];
      // Cluster clients connect to the replicas that are listed, so Redis leaves out those that have failed.
      const replicas = nodes.filter(
        (node) => node !== master && (node.isConnected || !server.shards.isSharded),
      );
      return slots.map(([first, last]) => ({ first, last, nodes: [master, ...replicas] }));
    });
    reply.array(rows.length);
    for (const { first, last, nodes } of rows.toSorted((one, other) => one.first - other.first)) {
      reply.array(nodes.length + 2);
      reply.integer(first);
      reply.integer(last);
      for (const node of nodes) replyNode(reply, node);
    }
  },
};

function replyNode(reply: Reply, node: ListedNode): void {
  const { host, port } = splitAddress(node.address);
  reply.array(4);
  reply.bulkText(host);
  reply.integer(port);
  reply.bulkText(toolNodeId(node.id));
  reply.map(0);
}
