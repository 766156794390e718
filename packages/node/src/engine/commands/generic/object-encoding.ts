import { BASE_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { findKeyUntouched } from "../lookup.ts";
import { VALUE_TYPES } from "../value-types.ts";

/** OBJECT ENCODING key */
export const objectEncoding: ReadCommand = {
  kind: "read",
  name: "object|encoding",
  summary: "Tells how a value is laid out in memory",
  differs: "a value made by `INCRBYFLOAT`, `BITOP` or `PFMERGE` counts as one that `SET` has made",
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
  run: runEncoding,
};

function runEncoding(context: KeyContext): void {
  const { keyspace, reply } = context;
  const ref = findKeyUntouched(context, 2);
  if (ref === 0) reply.nullBulk();
  else reply.bulkText(VALUE_TYPES[keyspace.type(ref)].encoding(keyspace, ref));
}
