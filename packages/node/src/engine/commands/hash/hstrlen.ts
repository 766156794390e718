import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { openHashToRead } from "./open-hash.ts";
import { seekCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** HSTRLEN key field */
export const hstrlen: ReadCommand = {
  kind: "read",
  name: "hstrlen",
  summary: "Returns the length of a field's value in bytes",
  complexity: "O(1)",
  since: "3.2.0",
  group: "hash",
  arity: 3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "hash", "fast"],
  keySpecs: [keyAt(1, "RO")],
  arguments: [KEY, { name: "field", type: "string" }],
  cost: seekCost,
  run: runHstrlen,
};

function runHstrlen(context: KeyContext): void {
  if (!openHashToRead(context)) return;
  const { argv, keyspace, reply } = context;
  const { hashes } = keyspace;
  const isThere = hashes.find(argv.buffer, argv.starts[2], argv.ends[2]);
  reply.integer(isThere ? hashes.valueEnd - hashes.valueStart : 0);
}
