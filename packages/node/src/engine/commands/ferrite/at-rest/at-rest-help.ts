import { BASE_LEVEL } from "../../../feature-level.ts";
import type { EdgeCommand } from "../../command.ts";
import { replyHelp } from "../../registry/help.ts";

const LINES: readonly string[] = [
  "REWRAP",
  "    Rewrap this node's keys with the current key-encryption key. Only the keyring file " +
    "changes.",
  "ROTATE",
  "    Generate a new node key. Files are re-encrypted in the background; see STATUS.",
  "STATUS",
  "    Return the keys in use and the number of files encrypted with each.",
];

/** FERRITE.ATREST HELP */
export const atRestHelp: EdgeCommand = {
  kind: "edge",
  name: "ferrite.atrest|help",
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
  run: (context) => replyHelp(context, "FERRITE.ATREST", LINES),
};
