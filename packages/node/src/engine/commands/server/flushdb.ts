import { BASE_LEVEL } from "../../feature-level.ts";
import type { WriteCommand } from "../command.ts";
import { flushKeyspace } from "./flush-keyspace.ts";

/** FLUSHDB [ASYNC | SYNC] */
export const flushdb: WriteCommand = {
  kind: "write",
  name: "flushdb",
  summary: "Deletes all keys of the database",
  complexity: "O(N) in the keys",
  since: "1.0.0",
  group: "server",
  arity: -1,
  needsLevel: BASE_LEVEL,
  flags: ["write"],
  categories: ["keyspace", "write", "slow", "dangerous"],
  keySpecs: [],
  arguments: [
    {
      name: "async",
      type: "oneof",
      flags: ["optional"],
      arguments: [
        { name: "async", type: "pure-token", token: "ASYNC", since: "4.0.0" },
        { name: "sync", type: "pure-token", token: "SYNC", since: "6.2.0" },
      ],
    },
  ],
  history: [
    ["4.0.0", "The option `ASYNC`."],
    ["6.2.0", "The option `SYNC`."],
  ],
  tips: ["request_policy:all_shards", "response_policy:all_succeeded"],
  run: (context) => flushKeyspace(context, context.keyspace.database),
};
