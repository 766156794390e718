import { BASE_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { findKeyUntouched } from "../lookup.ts";
import { VALUE_TYPES } from "../value-types.ts";
import { basicCost } from "../costs.ts";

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
  keySpecs: [
    {
      flags: ["RO"],
      beginSearch: { kind: "index", index: 2 },
      findKeys: { kind: "range", lastKey: 0, keyStep: 1, limit: 0 },
    },
  ],
  arguments: [{ name: "key", type: "key", keySpecIndex: 0 }],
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
