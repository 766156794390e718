import { BASE_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { findKeyUntouched } from "../lookup.ts";
import { typeName } from "../value-types.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** TYPE key */
export const type: ReadCommand = {
  kind: "read",
  name: "type",
  summary: "Returns the type of the value stored at a key",
  complexity: "O(1)",
  since: "1.0.0",
  group: "generic",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["keyspace", "read", "fast"],
  keySpecs: [keyAt(1, "RO")],
  arguments: [KEY],
  cost: basicCost,
  run: runType,
};

function runType(context: KeyContext): void {
  const ref = findKeyUntouched(context, 1);
  context.reply.simple(ref === 0 ? "none" : typeName(context.keyspace.type(ref)));
}
