import { BASE_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { findKeyUntouched } from "../lookup.ts";
import { VALUE_TYPES } from "../value-types.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** OBJECT ENCODING key */
export const objectEncoding: ReadCommand = {
  kind: "read",
  name: "object|encoding",
  summary: "Returns the internal encoding of a value",
  differs:
    "a value created by `INCRBYFLOAT`, `BITOP` or `PFMERGE` is reported as if `SET` had " +
    "created it",
  complexity: "O(1)",
  since: "2.2.3",
  group: "generic",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["readonly"],
  categories: ["keyspace", "read", "slow"],
  keySpecs: [keyAt(2, "RO")],
  arguments: [KEY],
  tips: ["nondeterministic_output"],
  cost: basicCost,
  run: runEncoding,
};

function runEncoding(context: KeyContext): void {
  const { keyspace, reply } = context;
  const ref = findKeyUntouched(context, 2);
  if (ref === 0) reply.nullBulk();
  else reply.bulkText(VALUE_TYPES[keyspace.type(ref)].encoding(keyspace, ref));
}
