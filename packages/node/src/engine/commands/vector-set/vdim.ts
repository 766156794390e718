import { VECTOR_SETS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { openSetToRead } from "./found-set.ts";
import { basicCost } from "../costs.ts";
import { KEY } from "../key-specs.ts";

/** VDIM key */
export const vdim: ReadCommand = {
  kind: "read",
  name: "vdim",
  summary: "Returns the dimension of the vectors in a vector set",
  complexity: "O(1)",
  since: "8.0.0",
  group: "vector-set",
  arity: 2,
  flags: ["readonly", "fast"],
  categories: ["read", "fast"],
  keySpecs: READ_KEY,
  needsLevel: VECTOR_SETS_LEVEL,
  arguments: [KEY],
  cost: basicCost,
  run: runVdim,
};

function runVdim(context: KeyContext): void {
  const found = openSetToRead(context);
  if (found === "absent") context.reply.error("ERR key does not exist");
  if (found === "open") context.reply.integer(context.keyspace.vectorSets.dimensions);
}
