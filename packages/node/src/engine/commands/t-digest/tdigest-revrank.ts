import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { ReadCommand } from "../command.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { replyRanks } from "./ranks.ts";
import { digestQueryCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** TDIGEST.REVRANK key value [value ...] */
export const tdigestRevrank: ReadCommand = {
  kind: "read",
  name: "tdigest.revrank",
  summary: "Estimates the reverse rank of each given value",
  complexity: "O(N*M) for N arguments, M centroids",
  since: "2.4.0",
  group: "probabilistic",
  arity: -3,
  flags: ["readonly"],
  categories: ["read", "slow"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "value", type: "double", flags: ["multiple"] }],
  cost: digestQueryCost,
  run: (context) => replyRanks(context, true),
};
