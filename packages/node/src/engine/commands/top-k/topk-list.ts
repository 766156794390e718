import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { requireTopK } from "./found-top-k.ts";
import { topKListCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** TOPK.LIST key [WITHCOUNT] */
export const topkList: ReadCommand = {
  kind: "read",
  name: "topk.list",
  summary: "Lists the items in a top-k list",
  complexity: "O(K*log(K)) for K items that are kept",
  since: "2.0.0",
  group: "probabilistic",
  arity: -2,
  flags: ["readonly"],
  categories: ["read", "slow"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [
    KEY,
    { name: "withcount", type: "pure-token", token: "WITHCOUNT", flags: ["optional"] },
  ],
  cost: topKListCost,
  run: runList,
};

function runList(context: KeyContext): void {
  const { argv, reply } = context;
  if (argv.count > 3) {
    reply.error(wrongArityText(topkList));
    return;
  }
  const hasCounts = argv.count === 3;
  if (hasCounts && !argv.isWord(2, "WITHCOUNT")) {
    reply.error("WITHCOUNT keyword expected");
    return;
  }
  const topK = requireTopK(context);
  if (topK === null) return;
  const items = topK.list();
  reply.array(items.length * (hasCounts ? 2 : 1));
  for (const { item, count } of items) {
    reply.bulk(item);
    if (hasCounts) reply.integer(count);
  }
}
