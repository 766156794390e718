import { REDIS_8_LEVEL } from "../../feature-level.ts";
import type { WriteCommand } from "../command.ts";
import { deletionCost } from "./costs.ts";
import { deleteEntries, IDS_ARGUMENT } from "./entry-deletion.ts";
import { POLICY_ARGUMENT } from "./references.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** XACKDEL key group [KEEPREF | DELREF | ACKED] IDS numids id [id ...] */
export const xackdel: WriteCommand = {
  kind: "write",
  name: "xackdel",
  summary: "Acknowledges entries for a consumer group and deletes them from the stream",
  complexity: "O(1) for each ID, or O(G) for G consumer groups with `DELREF` or `ACKED`",
  since: "8.2.0",
  group: "stream",
  arity: -6,
  needsLevel: REDIS_8_LEVEL,
  flags: ["write", "fast"],
  categories: ["write", "stream", "fast"],
  keySpecs: [keyAt(1, "RW", "update", "delete")],
  arguments: [KEY, { name: "group", type: "string" }, POLICY_ARGUMENT, IDS_ARGUMENT],
  cost: deletionCost,
  run: (context) => deleteEntries(context, true),
};
