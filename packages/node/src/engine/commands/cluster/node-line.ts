/** One node as CLUSTER NODES describes it. */
import type { MemberHealth } from "../views/liveness-view.ts";
import type { MemberView, ReplicaView } from "../views/replica-view.ts";
import { splitAddress } from "../arguments/host-and-port.ts";
import { SLOT_LAST } from "../../shards/slots.ts";
import { toolNodeId } from "./tool-node-id.ts";

/** Tools expect the cluster bus at the client port plus this. */
const TOOL_BUS_PORT_OFFSET = 10_000;

/** What Redis calls a node that does not answer the one that is asked, and one that does not answer others either. */
const FAILURE_FLAGS: Readonly<Record<MemberHealth, string>> = {
  unknown: "",
  alive: "",
  suspected: ",fail?",
  failed: ",fail",
};

/**
 * <id> <ip:port@cport> <flags> <master> <ping-sent> <pong-recv> <config-epoch> <link-state> [<slots>]
 *
 * Without the names of members: behind `cport` there can be a hostname, which clients prefer to the address.
 */
export function nodeLine(member: MemberView, replica: ReplicaView): string {
  const { host, port } = splitAddress(member.clientAddress);
  const leaderId = replica.leaderId();
  const role = member.isLeader ? "master" : "slave";
  const { health, pingSentMs, pongReceivedMs } = replica.liveness.of(member.id);
  const fields = [
    toolNodeId(member.id),
    `${host}:${port}@${port === 0 ? 0 : port + TOOL_BUS_PORT_OFFSET}`,
    member.isSelf ? `myself,${role}` : `${role}${FAILURE_FLAGS[health]}`,
    member.isLeader || leaderId === null ? "-" : toolNodeId(leaderId),
    pingSentMs ?? 0,
    pongReceivedMs ?? 0,
    replica.term(),
    member.connected ? "connected" : "disconnected",
  ];
  if (member.isLeader) fields.push(`0-${SLOT_LAST}`);
  return fields.join(" ");
}
