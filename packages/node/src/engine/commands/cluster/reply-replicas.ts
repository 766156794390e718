/** CLUSTER REPLICAS and SLAVES: lines as in CLUSTER NODES. */
import type { EdgeContext } from "../command.ts";
import { quotedArgument } from "../registry/refusal.ts";
import { nodeLine } from "./node-line.ts";
import { toolNodeId } from "./tool-node-id.ts";
import { listShards } from "./topology.ts";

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
