import { BASE_LEVEL } from "../../../feature-level.ts";
import type { EdgeCommand } from "../../command.ts";
import { replyHelp } from "../../registry/help.ts";

const LINES: readonly string[] = [
  "BEGIN [STALE]",
  "    Hold a snapshot with all writes that were answered before. The answer names it and says how long it is.",
  "    STALE: with what this node has, also when nobody leads.",
  "READ <backup> <offset> <length>",
  "    Return bytes of it.",
  "END <backup>",
  "    Let it go. One that is not read for ten minutes goes by itself.",
  "FOLLOW",
  "    Begin to read the log. The answer has a name for LOG, and the index that this node has applied.",
  "LOG <backup> <index>",
  "    Return the entries behind that index, or nil when this node has forgotten them.",
];

/** FERRITE.BACKUP HELP */
export const backupHelp: EdgeCommand = {
  kind: "edge",
  name: "ferrite.backup|help",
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
  run: (context) => replyHelp(context, "FERRITE.BACKUP", LINES),
};
