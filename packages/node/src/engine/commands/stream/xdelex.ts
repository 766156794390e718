import { REDIS_8_LEVEL } from "../../feature-level.ts";
import type { WriteCommand } from "../command.ts";
import { deletionCost } from "./costs.ts";
import { deleteEntries, IDS_ARGUMENT } from "./entry-deletion.ts";
import { POLICY_ARGUMENT } from "./references.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** XDELEX key [KEEPREF | DELREF | ACKED] IDS numids id [id ...] */
export const xdelex: WriteCommand = {
  kind: "write",
  name: "xdelex",
  summary: "Deletes stream entries, with a choice of how to treat references from consumer groups",
  complexity: "O(1) for each ID, or O(G) for G consumer groups with `DELREF` or `ACKED`",
  since: "8.2.0",
  group: "stream",
  arity: -5,
  needsLevel: REDIS_8_LEVEL,
  flags: ["write", "fast"],
  categories: ["write", "stream", "fast"],
  keySpecs: [keyAt(1, "RW", "delete")],
  arguments: [KEY, POLICY_ARGUMENT, IDS_ARGUMENT],
  cost: deletionCost,
  run: (context) => deleteEntries(context, false),
};
