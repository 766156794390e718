import { BASE_LEVEL } from "../../feature-level.ts";
import type { WriteCommand } from "../command.ts";
import { removeKeys } from "./remove-keys.ts";
import { basicCost } from "../costs.ts";
import { keyRange } from "../key-specs.ts";

/** UNLINK key [key ...] */
export const unlink: WriteCommand = {
  kind: "write",
  name: "unlink",
  summary: "Deletes keys and reclaims their memory incrementally",
  complexity: "O(1) for each key, plus O(N) to reclaim its memory",
  since: "4.0.0",
  group: "generic",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["write", "fast"],
  categories: ["keyspace", "write", "fast"],
  keySpecs: [keyRange(1, -1, "RM", "delete")],
  arguments: [{ name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] }],
  tips: ["request_policy:multi_shard", "response_policy:agg_sum"],
  cost: basicCost,
  run: removeKeys,
};
