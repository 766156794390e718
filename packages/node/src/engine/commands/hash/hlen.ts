import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { openHashToRead } from "./open-hash.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** HLEN key */
export const hlen: ReadCommand = {
  kind: "read",
  name: "hlen",
  summary: "Returns the number of fields of a hash",
  complexity: "O(1)",
  since: "2.0.0",
  group: "hash",
  arity: 2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "hash", "fast"],
  keySpecs: [keyAt(1, "RO")],
  arguments: [KEY],
  cost: basicCost,
  run: runHlen,
};

function runHlen(context: KeyContext): void {
  if (openHashToRead(context)) context.reply.integer(context.keyspace.hashes.length);
}
