import { BASE_LEVEL } from "../../../feature-level.ts";
import type { EdgeCommand } from "../../command.ts";
import { replyHelp } from "../../registry/help.ts";

const LINES: readonly string[] = [
  "(no subcommand)",
  "    Return the result of the latest consistency check, or nil if none has run.",
  "CHECK",
  "    Compare the data of all members at one log index. A member that differs from the " +
    "majority stops.",
];

/** FERRITE.STATE HELP */
export const stateHelp: EdgeCommand = {
  kind: "edge",
  name: "ferrite.state|help",
  summary: "Returns help text for the subcommands",
  complexity: "O(1)",
  since: "0.1.0",
  group: "ferrite",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["loading", "stale"],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  run: (context) => replyHelp(context, "FERRITE.STATE", LINES),
};
