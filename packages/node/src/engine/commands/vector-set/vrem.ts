import { VECTOR_SETS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { tellRemoval } from "../removal-events.ts";
import { REDUCED_KEY } from "../sketch/key-specs.ts";
import { openSetToWrite } from "./found-set.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { KEY } from "../key-specs.ts";

/** VREM key element */
export const vrem: WriteCommand = {
  kind: "write",
  name: "vrem",
  summary: "Removes an element from a vector set",
  complexity: "O(log(N)) for N elements",
  since: "8.0.0",
  group: "vector-set",
  arity: 3,
  flags: ["write"],
  categories: ["write", "slow"],
  keySpecs: REDUCED_KEY,
  needsLevel: VECTOR_SETS_LEVEL,
  arguments: [KEY, { name: "element", type: "string" }],
  cost: costPerArgument(SEEK_NS),
  run: runVrem,
};

function runVrem(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  const found = openSetToWrite(context);
  if (found === "refused") return;
  const { vectorSets } = keyspace;
  const isRemoved =
    found === "open" && vectorSets.delete(argv.buffer, argv.starts[2], argv.ends[2]);
  if (isRemoved) tellRemoval(context, 1, KeyEvent.Module, "vrem", vectorSets.count === 0);
  reply.boolean(isRemoved);
}
