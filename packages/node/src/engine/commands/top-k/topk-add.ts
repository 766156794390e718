import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { CHANGED_KEY } from "../sketch/key-specs.ts";
import { countItem, requireTopKToChange } from "./found-top-k.ts";
import { topKCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** TOPK.ADD key item [item ...] */
export const topkAdd: WriteCommand = {
  kind: "write",
  name: "topk.add",
  summary: "Adds items to a top-k list and returns the items that were expelled",
  complexity: "O(N*(D+K)) for N items, D rows, K items that are kept",
  since: "2.0.0",
  group: "probabilistic",
  arity: -3,
  flags: ["write", "denyoom"],
  categories: ["write", "slow"],
  keySpecs: CHANGED_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "item", type: "string", flags: ["multiple"] }],
  cost: topKCost,
  run: runAdd,
};

function runAdd(context: WriteContext): void {
  const { argv, reply } = context;
  const topK = requireTopKToChange(context);
  if (topK === null) return;
  reply.array(argv.count - 2);
  for (let index = 2; index < argv.count; index++) countItem(context, topK, index, 1);
  context.changed(1, KeyEvent.Module, "topk.add");
}
