import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { replyHelp } from "../registry/help.ts";

const LINES: readonly string[] = [
  "GET [<count>]",
  "    Return top <count> entries from the slowlog (default: 10, -1 mean all).",
  "    Entries are made of:",
  "    id, timestamp, time in microseconds, arguments array, client IP and port,",
  "    client name",
  "LEN",
  "    Return the length of the slowlog.",
  "RESET",
  "    Reset the slowlog.",
];

/** SLOWLOG HELP */
export const slowlogHelp: EdgeCommand = {
  kind: "edge",
  name: "slowlog|help",
  summary: "Returns help text for the subcommands",
  complexity: "O(1)",
  since: "6.2.0",
  group: "server",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["loading", "stale"],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  run: (context) => replyHelp(context, "SLOWLOG", LINES),
};
