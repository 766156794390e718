import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand } from "../command.ts";
import { GROWN_KEY } from "../sketch/key-specs.ts";
import { INSERT_ARGUMENTS, insertItems } from "./insert-items.ts";

/** CF.INSERT key [CAPACITY capacity] [NOCREATE] ITEMS item [item ...] */
export const cfInsert: WriteCommand = {
  kind: "write",
  name: "cf.insert",
  summary: "Adds items to a cuckoo filter, and says how large it shall be when there is none",
  differs: "a filter has no more than 32 parts, also within one request",
  complexity: "O(N*(K+I)): N items, K parts of the filter, I iterations at most",
  since: "1.0.0",
  group: "probabilistic",
  arity: -4,
  flags: ["write", "denyoom"],
  categories: ["write", "slow"],
  keySpecs: GROWN_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: INSERT_ARGUMENTS,
  grows: "whenNew",
  run: (context) => insertItems(context, cfInsert, false),
};
