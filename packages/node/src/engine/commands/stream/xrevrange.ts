import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { runRange } from "./run-range.ts";
import { streamRangeCost } from "./costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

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
