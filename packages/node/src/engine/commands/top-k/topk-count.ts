import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { requireTopK } from "./found-top-k.ts";
import { topKCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** TOPK.COUNT key item [item ...] */
export const topkCount: ReadCommand = {
  kind: "read",
  name: "topk.count",
  summary: "Returns the estimated counts of items",
  complexity: "O(N*(D+K)) for N items, D rows, K items that are kept",
  since: "2.0.0",
  group: "probabilistic",
  arity: -3,
  flags: ["readonly", "fast"],
  categories: ["read", "fast"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "item", type: "string", flags: ["multiple"] }],
  cost: topKCost,
  run: runCount,
};

function runCount(context: KeyContext): void {
  const { argv, reply } = context;
  const topK = requireTopK(context);
  if (topK === null) return;
  reply.array(argv.count - 2);
  for (let index = 2; index < argv.count; index++) reply.integer(topK.count(argv.bytes(index)));
}
