import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand } from "../command.ts";
import { GROWN_KEY } from "../sketch/key-specs.ts";
import { INSERT_ARGUMENTS, insertItems } from "./insert-items.ts";
import { cuckooInsertCost } from "./costs.ts";

/** CF.INSERT key [CAPACITY capacity] [NOCREATE] ITEMS item [item ...] */
export const cfInsert: WriteCommand = {
  kind: "write",
  name: "cf.insert",
  summary: "Adds items to a cuckoo filter, creating it with the given capacity if needed",
  differs: "a filter is limited to 32 sub-filters, even within one request",
  complexity: "O(N*(K+I)) for N items, K sub-filters, I iterations at most",
  since: "1.0.0",
  group: "probabilistic",
  arity: -4,
  flags: ["write", "denyoom"],
  categories: ["write", "slow"],
  keySpecs: GROWN_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: INSERT_ARGUMENTS,
  grows: "whenNew",
  cost: cuckooInsertCost,
  run: (context) => insertItems(context, cfInsert, false),
};
