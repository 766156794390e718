import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { GROWN_KEY } from "../sketch/key-specs.ts";
import { DEFAULT_CAPACITY, filterToFill } from "./filter-to-fill.ts";
import { cuckooInsertCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** CF.ADDNX key item */
export const cfAddnx: WriteCommand = {
  kind: "write",
  name: "cf.addnx",
  summary: "Adds an item to a cuckoo filter unless it appears to exist",
  complexity: "O(K+I) for K sub-filters, I iterations at most",
  since: "1.0.0",
  group: "probabilistic",
  arity: 3,
  flags: ["write", "denyoom"],
  categories: ["write", "fast"],
  keySpecs: GROWN_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "item", type: "string" }],
  cost: cuckooInsertCost,
  run: runAddnx,
};

function runAddnx(context: WriteContext): void {
  const { argv, reply } = context;
  const filter = filterToFill(context, DEFAULT_CAPACITY);
  if (filter === null) return;
  const outcome = filter.addNew(argv.buffer, argv.starts[2], argv.ends[2]);
  if (outcome === false) {
    reply.error("Filter is full");
    return;
  }
  if (outcome === true) context.changed(1, KeyEvent.Module, "cf.addnx");
  reply.boolean(outcome === true);
}
