import { BASE_LEVEL } from "../../../feature-level.ts";
import type { EdgeCommand } from "../../command.ts";
import { replyHelp } from "../../registry/help.ts";

const LINES: readonly string[] = [
  "(no subcommand)",
  "    Return the current leader as known to this node.",
  "CANCEL",
  "    Cancel a leadership transfer.",
  "STEPDOWN",
  "    Make the leader step down without waiting for a successor.",
  "TRANSFER [<name>]",
  "    Transfer leadership to a member, or to the most up-to-date voter. Writes pause during " +
    "the transfer.",
];

/** FERRITE.LEADER HELP */
export const leaderHelp: EdgeCommand = {
  kind: "edge",
  name: "ferrite.leader|help",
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
  run: (context) => replyHelp(context, "FERRITE.LEADER", LINES),
};
