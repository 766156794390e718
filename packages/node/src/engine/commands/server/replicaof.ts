/** REPLICAOF and its older name SLAVEOF. */
import { BASE_LEVEL } from "../../feature-level.ts";
import type { CommandArgument, EdgeCommand, EdgeContext } from "../command.ts";

/** REPLICAOF and SLAVEOF have the same. */
const REPLICAOF_ARGUMENTS: readonly CommandArgument[] = [
  {
    name: "args",
    type: "oneof",
    arguments: [
      {
        name: "host-port",
        type: "block",
        arguments: [
          { name: "host", type: "string" },
          { name: "port", type: "integer" },
        ],
      },
      {
        name: "no-one",
        type: "block",
        arguments: [
          { name: "no", type: "pure-token", token: "NO" },
          { name: "one", type: "pure-token", token: "ONE" },
        ],
      },
    ],
  },
];

const REPLICAOF_DIFFERS: string =
  "accepts only `NO ONE`, and only on the leader; use `FAILOVER` to transfer leadership and " +
  "`FERRITE.MEMBER` to change membership";

/** REPLICAOF NO ONE, with which tools and tests make sure that they speak to a master. */
export const replicaof: EdgeCommand = {
  kind: "edge",
  name: "replicaof",
  summary: "Confirms that this node is not a replica",
  differs: REPLICAOF_DIFFERS,
  complexity: "O(1)",
  since: "5.0.0",
  group: "server",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "stale", "no_async_loading"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: REPLICAOF_ARGUMENTS,
  run: runReplicaof,
};

const NO_REDIS_TO_FOLLOW =
  "ERR a node replicates only from its own cluster: use `ferrite import --follow` to copy from " +
  "Redis";
const FOLLOWS =
  "ERR this node is a follower: use FAILOVER or FERRITE.LEADER to transfer leadership";

function runReplicaof({ argv, reply, server }: EdgeContext): void {
  if (!argv.isWord(1, "NO") || !argv.isWord(2, "ONE")) return reply.error(NO_REDIS_TO_FOLLOW);
  if (server.replica.role() !== "leader") return reply.error(FOLLOWS);
  return reply.ok();
}

/** SLAVEOF NO ONE: the older name of REPLICAOF. */
export const slaveof: EdgeCommand = {
  kind: "edge",
  name: "slaveof",
  summary: "Confirms that this node is not a replica",
  differs: REPLICAOF_DIFFERS,
  complexity: "O(1)",
  since: "1.0.0",
  group: "server",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "stale", "no_async_loading"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: REPLICAOF_ARGUMENTS,
  docFlags: ["deprecated"],
  deprecatedSince: "5.0.0",
  replacedBy: "`REPLICAOF`",
  run: runReplicaof,
};
