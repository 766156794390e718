import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { CHANGED_KEY } from "../sketch/key-specs.ts";
import { readInteger } from "../sketch/options.ts";
import { countItem, requireTopKToChange } from "./found-top-k.ts";
import { topKIncrementCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** TOPK.INCRBY key item increment [item increment ...] */
export const topkIncrby: WriteCommand = {
  kind: "write",
  name: "topk.incrby",
  summary: "Increments the counts of items in a top-k list",
  complexity: "O(N*(D*I+K)) for N items, D rows, increments of I, K items that are kept",
  since: "2.0.0",
  group: "probabilistic",
  arity: -4,
  flags: ["write", "denyoom"],
  categories: ["write", "slow"],
  keySpecs: CHANGED_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [
    KEY,
    {
      name: "items",
      type: "block",
      flags: ["multiple"],
      arguments: [
        { name: "item", type: "string" },
        { name: "increment", type: "integer" },
      ],
    },
  ],
  cost: topKIncrementCost,
  run: runIncrby,
};

const INCREMENT_MAX = 100_000;
/** With the blanks that RedisBloom has in it. */
const WRONG_INCREMENT = `TopK: increment must be an integer greater or equal to 0${" ".repeat(28)}and smaller or equal to 100,000`;

function runIncrby(context: WriteContext): void {
  const { argv, reply } = context;
  if (argv.count % 2 === 1) {
    reply.error(wrongArityText(topkIncrby));
    return;
  }
  const topK = requireTopKToChange(context);
  if (topK === null) return;
  const increments: number[] = [];
  for (let index = 3; index < argv.count; index += 2) {
    const increment = readInteger(argv, index);
    if (!(increment >= 0 && increment <= INCREMENT_MAX)) break;
    increments.push(increment);
  }
  // Those before a wrong one count; it is the last that is answered.
  const isWhole = increments.length === (argv.count - 2) / 2;
  reply.array(increments.length + (isWhole ? 0 : 1));
  for (const [place, increment] of increments.entries()) {
    countItem(context, topK, 2 + 2 * place, increment);
  }
  if (!isWhole) reply.error(WRONG_INCREMENT);
  if (increments.length > 0) context.changed(1, KeyEvent.Module, "topk.incrby");
}
