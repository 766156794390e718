import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { ReadCommand } from "../command.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { replyRanked } from "./ranks.ts";
import { digestQueryCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** TDIGEST.BYREVRANK key reverse_rank [reverse_rank ...] */
export const tdigestByrevrank: ReadCommand = {
  kind: "read",
  name: "tdigest.byrevrank",
  summary: "Estimates the values at the given ranks, in descending order",
  complexity: "O(N*M) for N arguments, M centroids",
  since: "2.4.0",
  group: "probabilistic",
  arity: -3,
  flags: ["readonly"],
  categories: ["read", "slow"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "reverse_rank", type: "integer", flags: ["multiple"] }],
  cost: digestQueryCost,
  run: (context) => replyRanked(context, true),
};
