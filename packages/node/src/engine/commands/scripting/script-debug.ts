import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";

const NO_DEBUGGER =
  "ERR there is no debugger: scripts run on every node; try them with `redis-cli --ldb` on a Redis";

/** SCRIPT DEBUG YES | SYNC | NO: a script that runs on every node can not be stopped on one. */
export const scriptDebug: EdgeCommand = {
  kind: "edge",
  name: "script|debug",
  summary: "Sets the script debug mode",
  differs: "there is no debugger: `YES` and `SYNC` are rejected",
  complexity: "O(1)",
  since: "3.2.0",
  group: "scripting",
  arity: 3,
  flags: ["noscript"],
  categories: ["slow", "scripting"],
  keySpecs: [],
  arguments: [
    {
      name: "mode",
      type: "oneof",
      arguments: [
        { name: "yes", type: "pure-token", token: "YES" },
        { name: "sync", type: "pure-token", token: "SYNC" },
        { name: "no", type: "pure-token", token: "NO" },
      ],
    },
  ],
  needsLevel: APPLICATIONS_LEVEL,
  run: ({ argv, reply }) => {
    if (argv.isWord(2, "NO")) reply.ok();
    else if (argv.isWord(2, "YES") || argv.isWord(2, "SYNC")) reply.error(NO_DEBUGGER);
    else reply.error("ERR Use SCRIPT DEBUG YES/SYNC/NO");
  },
};
