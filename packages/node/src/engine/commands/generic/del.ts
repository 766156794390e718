import { BASE_LEVEL } from "../../feature-level.ts";
import type { WriteCommand } from "../command.ts";
import { removeKeys } from "./remove-keys.ts";
import { basicCost } from "../costs.ts";
import { keyRange } from "../key-specs.ts";

/** DEL key [key ...] */
export const del: WriteCommand = {
  kind: "write",
  name: "del",
  summary: "Deletes keys",
  complexity: "O(N) where N is the number of keys, and O(M) more for each collection of M elements",
  since: "1.0.0",
  group: "generic",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["write"],
  categories: ["keyspace", "write", "slow"],
  keySpecs: [keyRange(1, -1, "RM", "delete")],
  arguments: [{ name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] }],
  tips: ["request_policy:multi_shard", "response_policy:agg_sum"],
  cost: basicCost,
  run: removeKeys,
};
