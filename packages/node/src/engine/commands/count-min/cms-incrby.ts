import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { Argv } from "../../resp/argv.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { parseInteger } from "../arguments/integer.ts";
import { KeyEvent } from "../key-event.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { CHANGED_KEY } from "../sketch/key-specs.ts";
import { CELL_MAX } from "./count-min-sketch.ts";
import { requireSketchToChange } from "./found-sketch.ts";
import { countMinCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** CMS.INCRBY key item increment [item increment ...] */
export const cmsIncrby: WriteCommand = {
  kind: "write",
  name: "cms.incrby",
  summary: "Increments the counts of items",
  complexity: "O(N*D) for N items, D rows",
  since: "2.0.0",
  group: "probabilistic",
  arity: -4,
  flags: ["write", "denyoom"],
  categories: ["write", "fast"],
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
  cost: countMinCost,
  run: runIncrby,
};

function runIncrby(context: WriteContext): void {
  const { argv, reply } = context;
  if (argv.count % 2 === 1) {
    reply.error(wrongArityText(cmsIncrby));
    return;
  }
  const sketch = requireSketchToChange(context);
  if (sketch === null) return;
  const increments = readIncrements(argv);
  if (typeof increments === "string") {
    reply.error(increments);
    return;
  }
  reply.array(increments.length);
  for (const [place, increment] of increments.entries()) {
    const index = 2 + 2 * place;
    const count = sketch.add(argv.buffer, argv.starts[index], argv.ends[index], increment);
    if (count === CELL_MAX) reply.error("CMS: INCRBY overflow");
    else reply.integer(count);
  }
  context.changed(1, KeyEvent.Module, "cms.incrby");
}

/** Or an error text. */
function readIncrements(argv: Argv): readonly (number | bigint)[] | string {
  const increments: (number | bigint)[] = [];
  for (let index = 3; index < argv.count; index += 2) {
    const increment = parseInteger(argv.buffer, argv.starts[index], argv.ends[index]);
    if (increment === null) return "CMS: Cannot parse number";
    if (increment < 0) return "CMS: Number cannot be negative";
    increments.push(increment);
  }
  return increments;
}
