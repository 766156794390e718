import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { GROWN_KEY } from "../sketch/key-specs.ts";
import { replyOutcome } from "./add-items.ts";
import { DEFAULTS, filterToFill } from "./found-filter.ts";
import { bloomCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** BF.ADD key item */
export const bfAdd: WriteCommand = {
  kind: "write",
  name: "bf.add",
  summary: "Adds an item to a Bloom filter, creating the filter if needed",
  complexity: "O(K) for K hashes",
  since: "1.0.0",
  group: "probabilistic",
  arity: 3,
  flags: ["write", "denyoom"],
  categories: ["write", "fast"],
  keySpecs: GROWN_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "item", type: "string" }],
  cost: bloomCost,
  run: runAdd,
};

function runAdd(context: WriteContext): void {
  const { argv, reply } = context;
  const filter = filterToFill(context, DEFAULTS);
  if (filter === null) return;
  const outcome = filter.add(argv.buffer, argv.starts[2], argv.ends[2]);
  if (outcome === true) context.changed(1, KeyEvent.Module, "bf.add");
  replyOutcome(reply, outcome);
}
