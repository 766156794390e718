import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { openHashToRead } from "./open-hash.ts";
import { seekCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** HEXISTS key field */
export const hexists: ReadCommand = {
  kind: "read",
  name: "hexists",
  summary: "Checks whether a hash has a field",
  complexity: "O(1)",
  since: "2.0.0",
  group: "hash",
  arity: 3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "hash", "fast"],
  keySpecs: [keyAt(1, "RO")],
  arguments: [KEY, { name: "field", type: "string" }],
  cost: seekCost,
  run: runHexists,
};

function runHexists(context: KeyContext): void {
  if (!openHashToRead(context)) return;
  const { argv, keyspace, reply } = context;
  reply.integer(keyspace.hashes.find(argv.buffer, argv.starts[2], argv.ends[2]) ? 1 : 0);
}
