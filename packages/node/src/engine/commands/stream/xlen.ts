import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { openStreamToRead } from "./open-stream.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** XLEN key */
export const xlen: ReadCommand = {
  kind: "read",
  name: "xlen",
  summary: "Returns the number of entries of a stream",
  complexity: "O(1)",
  since: "5.0.0",
  group: "stream",
  arity: 2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "stream", "fast"],
  keySpecs: [keyAt(1, "RO")],
  arguments: [KEY],
  cost: basicCost,
  run: runXlen,
};

function runXlen(context: KeyContext): void {
  const ref = openStreamToRead(context, 1);
  if (ref === OTHER_TYPE) return;
  context.reply.integer(ref === 0 ? 0 : context.keyspace.streams.head.length);
}
