/** ROLE, REPLICAOF and its older name SLAVEOF. */
import { edge, type EdgeContext } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { presentedMembers, presentedRole } from "../presentation.ts";
import { splitAddress } from "../../../engine/commands/arguments/host-and-port.ts";
import { replyValue } from "../replies.ts";

export const role: EdgeCommand = edge("role", "server", {
  summary: "Returns the replication role of this node and its peers",
  differs:
    "every node is a master without replicas; on a cluster port, and with shards or a Sentinel port, " +
    "followers are replicas of their leader. Offsets are positions in the log",
  since: "2.8.12",
  flags: ["noscript", "loading", "stale", "fast"],
  categories: ["admin", "dangerous"],
  skipsAudit: true,
  run({ reply, client, server }) {
    if (client.sentinel !== null)
      return replyValue(reply, ["sentinel", [client.sentinel.masterName]]);
    const { replica } = server;
    const presented = presentedRole({ server, client });
    const members = presented === "standalone" ? [] : presentedMembers({ server, client });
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

const REPLICAOF_ARGUMENTS = "<args: <host-port: host port:integer> | <no-one: NO ONE>>";

const REPLICAOF_DIFFERS: string =
  "accepts only `NO ONE`, and only where `ROLE` reports a master; use `FAILOVER` to transfer " +
  "leadership and `FERRITE.MEMBER` to change membership";

/** REPLICAOF NO ONE, which tools and tests send to make sure that they are connected to a master. */
export const replicaof: EdgeCommand = edge("replicaof", "server", {
  summary: "Confirms that this node is not a replica",
  differs: REPLICAOF_DIFFERS,
  since: "5.0.0",
  flags: ["admin", "noscript", "stale", "no_async_loading"],
  syntax: REPLICAOF_ARGUMENTS,
  run: runReplicaof,
});

const NO_REDIS_TO_FOLLOW =
  "ERR a node replicates only from its own cluster: use `ferrite import --follow` to copy from " +
  "Redis";
const FOLLOWS =
  "ERR this node is a follower: use FAILOVER or FERRITE.LEADER to transfer leadership";

function runReplicaof({ argv, reply, server, client }: EdgeContext): void {
  if (!argv.isWord(1, "NO") || !argv.isWord(2, "ONE")) return reply.error(NO_REDIS_TO_FOLLOW);
  if (presentedRole({ server, client }) === "replica") return reply.error(FOLLOWS);
  return reply.ok();
}

/** SLAVEOF NO ONE: the older name of REPLICAOF. */
export const slaveof: EdgeCommand = edge("slaveof", "server", {
  summary: "Confirms that this node is not a replica",
  differs: REPLICAOF_DIFFERS,
  since: "1.0.0",
  flags: ["admin", "noscript", "stale", "no_async_loading"],
  syntax: REPLICAOF_ARGUMENTS,
  deprecatedSince: "5.0.0",
  replacedBy: "`REPLICAOF`",
  run: runReplicaof,
});
