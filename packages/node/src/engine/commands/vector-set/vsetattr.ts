import { VECTOR_SETS_LEVEL } from "../../feature-level.ts";
import { ArgumentRange } from "../arguments/argument-range.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { CHANGED_KEY } from "../sketch/key-specs.ts";
import { findElement, openSetToWrite } from "./found-set.ts";
import { attributeProblem } from "./vadd.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { KEY } from "../key-specs.ts";

/** VSETATTR key element json */
export const vsetattr: WriteCommand = {
  kind: "write",
  name: "vsetattr",
  summary: "Sets the attribute of an element; an empty string removes it",
  differs: "an attribute is limited to 1 MiB",
  complexity: "O(log(N)) for N elements",
  since: "8.0.0",
  group: "vector-set",
  arity: 4,
  flags: ["write", "fast"],
  categories: ["write", "fast"],
  keySpecs: CHANGED_KEY,
  needsLevel: VECTOR_SETS_LEVEL,
  arguments: [KEY, { name: "element", type: "string" }, { name: "json", type: "string" }],
  cost: costPerArgument(SEEK_NS),
  run: runVsetattr,
};

const attribute = new ArgumentRange();

function runVsetattr(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  const found = openSetToWrite(context);
  if (found === "refused") return;
  const problem = attributeProblem(argv, 3);
  if (problem !== null) {
    reply.error(problem);
    return;
  }
  const isThere = found === "open" && findElement(context, 2);
  if (isThere) {
    keyspace.vectorSets.setAttribute(attribute.set(argv, 3));
    context.changed(1, KeyEvent.Module, "vsetattr");
  }
  reply.boolean(isThere);
}
