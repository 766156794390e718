import { announcedMembers } from "../../../engine/membership/regions.ts";
import { edge } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { splitAddress } from "../../../engine/commands/arguments/host-and-port.ts";
import { presentedRole } from "../presentation.ts";

/** ROLE */
export const role: EdgeCommand = edge("role", "server", {
  summary: "Returns the replication role of this node and its peers",
  differs:
    "every node is a master without replicas; with shards or a Sentinel port, followers are " +
    "replicas of their leader. Offsets are positions in the log",
  complexity: "O(1)",
  since: "2.8.12",
  arity: 1,
  flags: ["noscript", "loading", "stale", "fast"],
  categories: ["admin", "dangerous"],
  skipsAudit: true,
  run({ reply, client, server }) {
    if (client.sentinel !== null) {
      reply.array(2);
      reply.bulkText("sentinel");
      reply.array(1);
      return reply.bulkText(client.sentinel.masterName);
    }
    const { replica } = server;
    const presented = presentedRole({ server, client });
    const members = presented === "standalone" ? [] : announcedMembers(replica.members());
    if (presented !== "replica") {
      const others = members.filter(({ isSelf, connected }) => !isSelf && connected);
      reply.array(3);
      reply.bulkText("master");
      reply.integer(replica.lastIndex());
      reply.array(others.length);
      for (const { clientAddress, matchIndex } of others) {
        const { host, port } = splitAddress(clientAddress);
        reply.array(3);
        for (const text of [host, port, matchIndex ?? 0]) reply.bulkText(String(text));
      }
      return;
    }
    const leader = members.find(({ isLeader }) => isLeader);
    const { host, port } = splitAddress(leader?.clientAddress ?? "");
    reply.array(5);
    reply.bulkText("slave");
    reply.bulkText(host);
    reply.integer(port);
    reply.bulkText(leader === undefined ? "connect" : "connected");
    reply.integer(replica.appliedIndex());
  },
});
