import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { runRange } from "./run-range.ts";

/** XREVRANGE key end start [COUNT count] */
export const xrevrange: ReadCommand = {
  kind: "read",
  name: "xrevrange",
  summary: "Reads the entries between two IDs, the latest first",
  complexity: "O(N) in the entries answered",
  since: "5.0.0",
  group: "stream",
  arity: -4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "stream", "slow"],
  keySpecs: [
    {
      flags: ["RO", "access"],
      beginSearch: { kind: "index", index: 1 },
      findKeys: { kind: "range", lastKey: 0, keyStep: 1, limit: 0 },
    },
  ],
  arguments: [
    { name: "key", type: "key", keySpecIndex: 0 },
    { name: "end", type: "string" },
    { name: "start", type: "string" },
    { name: "count", type: "integer", token: "COUNT", flags: ["optional"] },
  ],
  history: [["6.2.0", "A bound can be left out of the range with `(`."]],
  run: runXrevrange,
};

function runXrevrange(context: KeyContext): void {
  runRange(context, true);
}
