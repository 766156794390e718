import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { runRange } from "./run-range.ts";
import { streamRangeCost } from "./costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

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
