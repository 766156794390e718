import { BASE_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { findStringToRead, NOT_A_STRING, replyValue } from "./value.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** GET key */
export const get: ReadCommand = {
  kind: "read",
  name: "get",
  summary: "Returns the string value of a key",
  complexity: "O(1)",
  since: "1.0.0",
  group: "string",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "string", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY],
  cost: basicCost,
  run: runGet,
};

function runGet(context: KeyContext): void {
  const ref = findStringToRead(context, 1);
  if (ref !== NOT_A_STRING) replyValue(context, ref);
}
