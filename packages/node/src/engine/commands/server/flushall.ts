import { BASE_LEVEL } from "../../feature-level.ts";
import type { WriteCommand } from "../command.ts";
import { flushKeyspace } from "./flush-keyspace.ts";
import { flushCost } from "../costs.ts";
import { ALL_DATABASES } from "@ferrite/acl";

/** FLUSHALL [ASYNC | SYNC] */
export const flushall: WriteCommand = {
  kind: "write",
  name: "flushall",
  summary: "Deletes all keys",
  complexity: "O(N) where N is the number of keys",
  since: "1.0.0",
  group: "server",
  arity: -1,
  needsLevel: BASE_LEVEL,
  flags: ["write"],
  categories: ["keyspace", "write", "slow", "dangerous"],
  databasesOf: () => ALL_DATABASES,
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
    ["4.0.0", "Added the `ASYNC` option."],
    ["6.2.0", "Added the `SYNC` option."],
  ],
  tips: ["request_policy:all_shards", "response_policy:all_succeeded"],
  cost: flushCost,
  run: (context) => flushKeyspace(context, null),
};
