import { announcedMembers } from "../../../engine/membership/regions.ts";
import { edge } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { splitAddress } from "../../../engine/commands/arguments/host-and-port.ts";
import { presentedRole } from "../presentation.ts";
import { replyValue } from "../replies.ts";

export const role: EdgeCommand = edge("role", "server", {
  summary: "Returns the replication role of this node and its peers",
  differs:
    "every node is a master without replicas; with shards or a Sentinel port, followers are " +
    "replicas of their leader. Offsets are positions in the log",
  since: "2.8.12",
  flags: ["noscript", "loading", "stale", "fast"],
  categories: ["admin", "dangerous"],
  skipsAudit: true,
  run({ reply, client, server }) {
    if (client.sentinel !== null)
      return replyValue(reply, ["sentinel", [client.sentinel.masterName]]);
    const { replica } = server;
    const presented = presentedRole({ server, client });
    const members = presented === "standalone" ? [] : announcedMembers(replica.members());
    if (presented !== "replica") {
      const others = members.filter(({ isSelf, connected }) => !isSelf && connected);
      const replicas = others.map(({ clientAddress, matchIndex }) => {
        const { host, port } = splitAddress(clientAddress);
        return [host, port, matchIndex ?? 0].map(String);
      });
      return replyValue(reply, ["master", replica.lastIndex(), replicas]);
    }
    const leader = members.find(({ isLeader }) => isLeader);
    const { host, port } = splitAddress(leader?.clientAddress ?? "");
    const state = leader === undefined ? "connect" : "connected";
    replyValue(reply, ["slave", host, port, state, replica.appliedIndex()]);
  },
});
