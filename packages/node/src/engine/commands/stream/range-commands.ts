/** XLEN, XRANGE and XREVRANGE. */
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import { arg, KEY, keyAt, optional, read } from "../builders.ts";
import type { ReadCommand } from "../command.ts";
import { basicCost } from "../costs.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { streamRangeCost } from "./costs.ts";
import { openStreamToRead } from "./open-stream.ts";
import { runRange } from "./run-range.ts";

/** XLEN key */
export const xlen: ReadCommand = read("xlen", "stream", {
  summary: "Returns the number of entries of a stream",
  complexity: "O(1)",
  since: "5.0.0",
  arity: 2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  keySpecs: [keyAt(1, "RO")],
  arguments: [KEY],
  cost: basicCost,
  run(context) {
    const ref = openStreamToRead(context, 1);
    if (ref === OTHER_TYPE) return;
    context.reply.integer(ref === 0 ? 0 : context.keyspace.streams.head.length);
  },
});

/** XRANGE key start end [COUNT count] */
export const xrange: ReadCommand = read("xrange", "stream", {
  summary: "Returns the entries between two IDs",
  complexity: "O(N) where N is the number of entries returned",
  since: "5.0.0",
  arity: -4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    arg("start", "string"),
    arg("end", "string"),
    optional(arg("count", "integer", "COUNT")),
  ],
  history: [["6.2.0", "Added exclusive ranges with `(`."]],
  cost: streamRangeCost(2, 3),
  run(context) {
    runRange(context, false);
  },
});

/** XREVRANGE key end start [COUNT count] */
export const xrevrange: ReadCommand = read("xrevrange", "stream", {
  summary: "Returns the entries between two IDs, the latest first",
  complexity: "O(N) where N is the number of entries returned",
  since: "5.0.0",
  arity: -4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    arg("end", "string"),
    arg("start", "string"),
    optional(arg("count", "integer", "COUNT")),
  ],
  history: [["6.2.0", "Added exclusive ranges with `(`."]],
  cost: streamRangeCost(3, 2),
  run(context) {
    runRange(context, true);
  },
});
