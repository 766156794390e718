/** Formats the node lines of CLUSTER NODES and CLUSTER REPLICAS. */
import type { MemberHealth } from "../../../cluster/replica/members/liveness-view.ts";
import { splitAddress } from "../../../engine/commands/arguments/host-and-port.ts";
import { formatSlots } from "../../../engine/shards/slots.ts";
import { toolNodeId, listShards, type ListedNode, type ListedShard } from "./topology.ts";
import type { EdgeContext } from "../edge-command.ts";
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
