import { BASE_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { moveKey } from "./move-key.ts";
import { moveCost } from "./costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** RENAME key newkey */
export const rename: WriteCommand = {
  kind: "write",
  name: "rename",
  summary: "Renames a key, overwriting the destination",
  complexity: "O(1)",
  since: "1.0.0",
  group: "generic",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["write"],
  categories: ["keyspace", "write", "slow"],
  keySpecs: [keyAt(1, "RW", "access", "delete"), keyAt(2, "OW", "update")],
  arguments: [KEY, { name: "newkey", type: "key", keySpecIndex: 1 }],
  cost: moveCost,
  run: runRename,
};

function runRename(context: WriteContext): void {
  if (moveKey(context, { replace: true }) !== "missing") context.reply.ok();
}
