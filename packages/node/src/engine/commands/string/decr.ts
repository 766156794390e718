import { BASE_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { increment } from "./increment.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** DECR key */
export const decr: WriteCommand = {
  kind: "write",
  name: "decr",
  summary: "Decrements an integer by one",
  complexity: "O(1)",
  since: "1.0.0",
  group: "string",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "string", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "update")],
  arguments: [KEY],
  cost: basicCost,
  run: runDecr,
};

function runDecr(context: WriteContext): void {
  increment(context, -1);
}
