import { REDIS_8_LEVEL } from "../../feature-level.ts";
import type { WriteCommand } from "../command.ts";
import { basicCost } from "../costs.ts";
import { meets } from "./comparison.ts";
import { deleteIf } from "./delex.ts";
import { findString, NOT_A_STRING } from "./value.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** DELIFEQ key value, from Valkey */
export const delifeq: WriteCommand = {
  kind: "write",
  name: "delifeq",
  summary: "Deletes a key if it has the given value, as in Valkey",
  complexity: "O(N) where N is the length of the value",
  since: "9.0.0",
  group: "string",
  arity: 3,
  needsLevel: REDIS_8_LEVEL,
  flags: ["write", "fast"],
  categories: ["write", "string", "fast"],
  keySpecs: [keyAt(1, "RM", "delete")],
  arguments: [KEY, { name: "value", type: "string" }],
  cost: basicCost,
  run: (context) => {
    const ref = findString(context, 1);
    if (ref !== NOT_A_STRING) deleteIf(context, meets(context, ref, "IFEQ", 2));
  },
};
