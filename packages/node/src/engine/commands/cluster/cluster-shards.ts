import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import type { MemberView } from "../views/replica-view.ts";
import type { Reply } from "../../resp/reply.ts";
import { splitAddress } from "../arguments/host-and-port.ts";
import { SLOT_LAST } from "../../shards/slots.ts";
import { toolNodeId } from "./tool-node-id.ts";

/** CLUSTER SHARDS: one shard of all members. */
export const clusterShards: EdgeCommand = {
  kind: "edge",
  name: "cluster|shards",
  summary: "Returns the mapping of hash slots to shards",
  differs: "returns one shard that contains all nodes",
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
  run: ({ reply, server }) => {
    const members = server.replica.members();
    reply.array(1);
    reply.map(2);
    reply.bulkText("slots");
    reply.array(2);
    reply.integer(0);
    reply.integer(SLOT_LAST);
    reply.bulkText("nodes");
    reply.array(members.length);
    for (const member of members) replyNode(reply, member, server.replica.commitIndex());
  },
};

function replyNode(reply: Reply, member: MemberView, commitIndex: number): void {
  const { host, port } = splitAddress(member.clientAddress);
  reply.map(7);
  reply.bulkText("id");
  reply.bulkText(toolNodeId(member.id));
  reply.bulkText("port");
  reply.integer(port);
  reply.bulkText("ip");
  reply.bulkText(host);
  reply.bulkText("endpoint");
  reply.bulkText(host);
  reply.bulkText("role");
  reply.bulkText(member.isLeader ? "master" : "replica");
  reply.bulkText("replication-offset");
  reply.integer(member.matchIndex ?? commitIndex);
  reply.bulkText("health");
  reply.bulkText(member.connected ? "online" : "fail");
}
