import { VECTOR_SETS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { findElement, openSetToRead } from "./found-set.ts";
import { seekCost } from "../costs.ts";
import { KEY } from "../key-specs.ts";

/** VISMEMBER key element */
export const vismember: ReadCommand = {
  kind: "read",
  name: "vismember",
  summary: "Checks whether an element is in a vector set",
  complexity: "O(log(N)) for N elements",
  since: "8.2.0",
  group: "vector-set",
  arity: 3,
  flags: ["readonly"],
  categories: ["read", "slow"],
  keySpecs: READ_KEY,
  needsLevel: VECTOR_SETS_LEVEL,
  arguments: [KEY, { name: "element", type: "string" }],
  cost: seekCost,
  run: runVismember,
};

function runVismember(context: KeyContext): void {
  const found = openSetToRead(context);
  if (found !== "refused") context.reply.boolean(found === "open" && findElement(context, 2));
}
