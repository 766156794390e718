import { BASE_LEVEL } from "../../../feature-level.ts";
import type { EdgeCommand } from "../../command.ts";
import { replyHelp } from "../../registry/help.ts";

const LINES: readonly string[] = [
  "BEGIN [STALE]",
  "    Retain a snapshot of all acknowledged writes. Return its name and size.",
  "    STALE: use this node's local state, even if there is no leader.",
  "READ <backup> <offset> <length>",
  "    Return a byte range of the snapshot.",
  "STORED <backup>",
  "    Report that the snapshot was stored. This updates the metric for the last backup.",
  "END <backup>",
  "    Release the snapshot. It is released automatically after ten minutes without a read.",
  "FOLLOW",
  "    Start following the log. Return a name for LOG and this node's applied index.",
  "LOG <backup> <index>",
  "    Return the entries after the index, or nil if this node has compacted them.",
];

/** FERRITE.BACKUP HELP */
export const backupHelp: EdgeCommand = {
  kind: "edge",
  name: "ferrite.backup|help",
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
  run: (context) => replyHelp(context, "FERRITE.BACKUP", LINES),
};
