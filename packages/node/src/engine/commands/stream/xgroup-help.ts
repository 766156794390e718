import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { replyHelp } from "../registry/help.ts";
import { basicCost } from "../costs.ts";

/** XGROUP HELP */
export const xgroupHelp: ReadCommand = {
  kind: "read",
  name: "xgroup|help",
  summary: "Returns help text for the subcommands",
  complexity: "O(1)",
  since: "5.0.0",
  group: "stream",
  arity: 2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["loading", "stale"],
  categories: ["stream", "slow"],
  keySpecs: [],
  arguments: [],
  cost: basicCost,
  run: runHelp,
};

function runHelp(context: KeyContext): void {
  replyHelp(context, "XGROUP", [
    "CREATE <key> <groupname> <id|$> [option]",
    "    Create a new consumer group. Options are:",
    "    * MKSTREAM",
    "      Create the empty stream if it does not exist.",
    "    * ENTRIESREAD entries_read",
    "      Set the group's entries_read counter (internal use).",
    "CREATECONSUMER <key> <groupname> <consumer>",
    "    Create a new consumer in the specified group.",
    "DELCONSUMER <key> <groupname> <consumer>",
    "    Remove the specified consumer.",
    "DESTROY <key> <groupname>",
    "    Remove the specified group.",
    "SETID <key> <groupname> <id|$> [ENTRIESREAD entries_read]",
    "    Set the current group ID and entries_read counter.",
  ]);
}
