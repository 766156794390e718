import { BASE_LEVEL } from "../../../feature-level.ts";
import type { EdgeCommand } from "../../command.ts";
import { replyHelp } from "../../registry/help.ts";

const LINES: readonly string[] = [
  "(no subcommand)",
  "    Return the newest comparison of the members' data, or nil before the first.",
  "CHECK",
  "    Have all members compare their data at one log position. A member that differs from the majority stops.",
];

/** FERRITE.STATE HELP */
export const stateHelp: EdgeCommand = {
  kind: "edge",
  name: "ferrite.state|help",
  summary: "Explains the sub-commands",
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
