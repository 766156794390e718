import { ValueType, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import { BASE_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { findKeyUntouched } from "../lookup.ts";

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

/** Bytes up to which Redis keeps a string in one piece with its header. */
const EMBEDDED_BYTES_MAX = 44;

/** By what a string is, and whether it was last changed in place; so a restored replica says the same. */
function runEncoding(context: KeyContext): void {
  const { keyspace, reply } = context;
  const ref = findKeyUntouched(context, 2);
  if (ref === 0) reply.nullBulk();
  else reply.bulkText(encodingName(keyspace, ref));
}

export function encodingName(keyspace: KeyspaceApi, ref: EntryRef): string {
  const type = keyspace.type(ref);
  if (type === ValueType.Hash) return keyspace.hashes.encodingName(ref);
  if (type === ValueType.Set) return keyspace.sets.encodingName(ref);
  if (type === ValueType.SortedSet) return keyspace.sortedSets.encodingName(ref);
  if (type === ValueType.List) return "quicklist";
  if (type === ValueType.Stream) return "stream";
  if (type !== ValueType.String || keyspace.isChangedString(ref)) return "raw";
  if (keyspace.isInteger(ref)) return "int";
  return keyspace.valueLength(ref) <= EMBEDDED_BYTES_MAX ? "embstr" : "raw";
}
