/** REPLICAOF and its older name SLAVEOF. */
import { edge, type EdgeContext } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { presentedRole } from "../presentation.ts";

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
