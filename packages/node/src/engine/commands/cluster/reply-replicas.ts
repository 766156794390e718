/** CLUSTER REPLICAS and SLAVES: lines as in CLUSTER NODES. */
import type { EdgeContext } from "../command.ts";
import { quotedArgument } from "../registry/refusal.ts";
import { nodeLine } from "./node-line.ts";
import { toolNodeId } from "./tool-node-id.ts";

export function replyReplicas({ argv, reply, server }: EdgeContext): void {
  const { replica } = server;
  const members = replica.members();
  const asked = members.find(({ id }) => toolNodeId(id) === argv.latin1(2));
  if (asked === undefined) return reply.error(`ERR Unknown node ${quotedArgument(argv, 2)}`);
  if (!asked.isLeader) return reply.error("ERR The specified node is not a master");
  const others = members.filter((member) => member !== asked);
  reply.array(others.length);
  for (const member of others) reply.bulkText(nodeLine(member, replica));
}
