import { BASE_LEVEL } from "../../feature-level.ts";
import type { ReadCommand } from "../command.ts";
import { basicCost } from "../costs.ts";

/** DBSIZE: keys that have expired and are not removed yet count, as in Redis. */
export const dbsize: ReadCommand = {
  kind: "read",
  name: "dbsize",
  summary: "Returns the number of keys of the database",
  complexity: "O(1)",
  since: "1.0.0",
  group: "server",
  arity: 1,
  needsLevel: BASE_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["keyspace", "read", "fast"],
  keySpecs: [],
  arguments: [],
  tips: ["request_policy:all_shards", "response_policy:agg_sum"],
  cost: basicCost,
  run: ({ reply, keyspace, slots }) =>
    reply.integer(
      Math.max(keyspace.sizeOf(keyspace.database) - (slots?.record?.hiddenKeys ?? 0), 0),
    ),
};
