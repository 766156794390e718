import { VECTOR_SETS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { findElement, openSetToRead } from "./found-set.ts";
import { replyAttribute } from "./reply-attribute.ts";
import { seekCost } from "../costs.ts";
import { KEY } from "../key-specs.ts";

/** VGETATTR key element */
export const vgetattr: ReadCommand = {
  kind: "read",
  name: "vgetattr",
  summary: "Returns the attribute of an element",
  complexity: "O(log(N)) for N elements",
  since: "8.0.0",
  group: "vector-set",
  arity: 3,
  flags: ["readonly", "fast"],
  categories: ["read", "fast"],
  keySpecs: READ_KEY,
  needsLevel: VECTOR_SETS_LEVEL,
  arguments: [KEY, { name: "element", type: "string" }],
  cost: seekCost,
  run: runVgetattr,
};

function runVgetattr(context: KeyContext): void {
  const found = openSetToRead(context);
  if (found === "refused") return;
  if (found === "open" && findElement(context, 2)) replyAttribute(context);
  else context.reply.nullBulk();
}
