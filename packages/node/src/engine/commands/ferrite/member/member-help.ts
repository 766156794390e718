import { BASE_LEVEL } from "../../../feature-level.ts";
import type { EdgeCommand } from "../../command.ts";
import { replyHelp } from "../../registry/help.ts";

const LINES: readonly string[] = [
  "ADD <name> [ADDRESS <host:port>] [LEARNER] [WAIT <ms>]",
  "    Invite a node. It joins when it starts and becomes a voter once it has caught up, unless " +
    "LEARNER is given.",
  "CANCEL",
  "    Cancel the membership change in progress, unless it has begun to change the voters.",
  "DEMOTE <name> [WAIT <ms>]",
  "    Demote a voter to a learner.",
  "LIST",
  "    Return the members, the current or last membership change, and alarms.",
  "PRIORITY <name> <0-100>",
  "    Set a member's leader priority. A member with priority 0 leads only if no other can.",
  "PROMOTE <name> [WAIT <ms>]",
  "    Promote a learner that has caught up to a voter.",
  "REMOVE <name> [WAIT <ms>]",
  "    Remove a member. It stops and can rejoin only with an empty data directory.",
  "REPLACE <name> [BY <newcomer>] [WAIT <ms>]",
  "    Replace a member with a new disk under the same name, or with another node.",
];

/** FERRITE.MEMBER HELP */
export const memberHelp: EdgeCommand = {
  kind: "edge",
  name: "ferrite.member|help",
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
  run: (context) => replyHelp(context, "FERRITE.MEMBER", LINES),
};
