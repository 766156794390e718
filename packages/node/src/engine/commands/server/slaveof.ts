import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { REPLICAOF_ARGUMENTS, REPLICAOF_DIFFERS, runReplicaof } from "./replicaof.ts";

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
