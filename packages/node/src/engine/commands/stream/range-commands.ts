/** XLEN, XRANGE and XREVRANGE. */
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { streamRangeCost } from "./costs.ts";
import { openStreamToRead } from "./open-stream.ts";
import { runRange } from "./run-range.ts";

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

/** XRANGE key start end [COUNT count] */
export const xrange: ReadCommand = {
  kind: "read",
  name: "xrange",
  summary: "Returns the entries between two IDs",
  complexity: "O(N) where N is the number of entries returned",
  since: "5.0.0",
  group: "stream",
  arity: -4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "stream", "slow"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    { name: "start", type: "string" },
    { name: "end", type: "string" },
    { name: "count", type: "integer", token: "COUNT", flags: ["optional"] },
  ],
  history: [["6.2.0", "Added exclusive ranges with `(`."]],
  cost: streamRangeCost(2, 3),
  run: runXrange,
};

function runXrange(context: KeyContext): void {
  runRange(context, false);
}

/** XREVRANGE key end start [COUNT count] */
export const xrevrange: ReadCommand = {
  kind: "read",
  name: "xrevrange",
  summary: "Returns the entries between two IDs, the latest first",
  complexity: "O(N) where N is the number of entries returned",
  since: "5.0.0",
  group: "stream",
  arity: -4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "stream", "slow"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    { name: "end", type: "string" },
    { name: "start", type: "string" },
    { name: "count", type: "integer", token: "COUNT", flags: ["optional"] },
  ],
  history: [["6.2.0", "Added exclusive ranges with `(`."]],
  cost: streamRangeCost(3, 2),
  run: runXrevrange,
};

function runXrevrange(context: KeyContext): void {
  runRange(context, true);
}
