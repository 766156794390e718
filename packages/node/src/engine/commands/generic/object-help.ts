import { BASE_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { replyHelp } from "../registry/help.ts";
import { basicCost } from "../costs.ts";

/** OBJECT HELP */
export const objectHelp: ReadCommand = {
  kind: "read",
  name: "object|help",
  summary: "Returns help text for the subcommands",
  complexity: "O(1)",
  since: "6.2.0",
  group: "generic",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["loading", "stale"],
  categories: ["keyspace", "slow"],
  keySpecs: [],
  arguments: [],
  cost: basicCost,
  run: runHelp,
};

function runHelp(context: KeyContext): void {
  replyHelp(context, "OBJECT", [
    "ENCODING <key>",
    "    Return the kind of internal representation used in order to store the value",
    "    associated with a <key>.",
    "FREQ <key>",
    "    Return the access frequency index of the <key>. The returned integer is",
    "    proportional to the logarithm of the recent access frequency of the key.",
    "IDLETIME <key>",
    "    Return the idle time of the <key>, that is the approximated number of",
    "    seconds elapsed since the last access to the key.",
    "REFCOUNT <key>",
    "    Return the number of references of the value associated with the specified",
    "    <key>.",
  ]);
}
