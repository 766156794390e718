import { BASE_LEVEL } from "../../../feature-level.ts";
import type { EdgeCommand } from "../../command.ts";
import { replyHelp } from "../../registry/help.ts";

const LINES: readonly string[] = [
  "RECENT <count>",
  "    Return the newest records, newest first.",
  "SINCE <sequence> [COUNT <count>]",
  "    Return the records above <sequence>, oldest first, at most 1000.",
  "FOLLOW <sequence> [<timeout-ms>]",
  "    Like SINCE, but block until there is a record. Return an empty reply on timeout.",
  "STATUS",
  "    Return the head of the hash chain, its anchors, and the status of files and receivers.",
];

/** FERRITE.AUDIT HELP */
export const auditHelp: EdgeCommand = {
  kind: "edge",
  name: "ferrite.audit|help",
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
  run: (context) => replyHelp(context, "FERRITE.AUDIT", LINES),
};
