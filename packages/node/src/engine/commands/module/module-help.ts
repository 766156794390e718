import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { replyHelp } from "../registry/help.ts";

const LINES: readonly string[] = ["LIST", "    Return a list of loaded modules."];

/** MODULE HELP: Redis' text without the sub-commands that are refused. */
export const moduleHelp: EdgeCommand = {
  kind: "edge",
  name: "module|help",
  summary: "Returns help text for the subcommands",
  complexity: "O(1)",
  since: "5.0.0",
  group: "server",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["loading", "stale"],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  run: (context) => replyHelp(context, "MODULE", LINES),
};
