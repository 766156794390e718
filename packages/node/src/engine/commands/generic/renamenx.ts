import { BASE_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { moveKey } from "./move-key.ts";
import { moveCost } from "./costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** RENAMENX key newkey */
export const renamenx: WriteCommand = {
  kind: "write",
  name: "renamenx",
  summary: "Renames a key if the new name does not exist",
  complexity: "O(1)",
  since: "1.0.0",
  group: "generic",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["write", "fast"],
  categories: ["keyspace", "write", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "delete"), keyAt(2, "OW", "insert")],
  arguments: [KEY, { name: "newkey", type: "key", keySpecIndex: 1 }],
  history: [["3.2.0", "Renaming a key to its own name is no longer an error."]],
  cost: moveCost,
  run: runRenameNx,
};

function runRenameNx(context: WriteContext): void {
  const outcome = moveKey(context, { replace: false });
  if (outcome !== "missing") context.reply.integer(outcome === "moved" ? 1 : 0);
}
