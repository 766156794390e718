import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { findStringToRead, NOT_A_STRING } from "../string/value.ts";
import { NO_OFFSET, readBitOffset } from "./bit-offset.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** GETBIT key offset */
export const getbit: ReadCommand = {
  kind: "read",
  name: "getbit",
  summary: "Returns one bit of a string",
  complexity: "O(1)",
  since: "2.2.0",
  group: "bitmap",
  arity: 3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "bitmap", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY, { name: "offset", type: "integer" }],
  cost: basicCost,
  run: runGetbit,
};

function runGetbit(context: KeyContext): void {
  const offset = readBitOffset(context, 2);
  if (offset === NO_OFFSET) return;
  const ref = findStringToRead(context, 1);
  if (ref === NOT_A_STRING) return;
  const { keyspace, reply } = context;
  const byte = offset >>> 3;
  if (ref === 0 || byte >= keyspace.valueLength(ref)) {
    reply.integer(0);
    return;
  }
  const value = keyspace.valueBuffer(ref)[keyspace.valueStart(ref) + byte];
  reply.integer((value >>> (7 - (offset & 7))) & 1);
}
