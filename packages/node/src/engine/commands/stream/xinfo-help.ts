import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { replyHelp } from "../registry/help.ts";
import { basicCost } from "../costs.ts";

/** XINFO HELP */
export const xinfoHelp: ReadCommand = {
  kind: "read",
  name: "xinfo|help",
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
  replyHelp(context, "XINFO", [
    "CONSUMERS <key> <groupname>",
    "    Show consumers of <groupname>.",
    "GROUPS <key>",
    "    Show the stream consumer groups.",
    "STREAM <key> [FULL [COUNT <count>]",
    "    Show information about the stream.",
  ]);
}
