/** SCRIPT and its subcommands. */
import { APPLICATIONS_LEVEL, REDIS_8_LEVEL } from "../../feature-level.ts";
import type { ContainerCommand, EdgeCommand, WriteCommand } from "../command.ts";
import { basicCost, scriptCost } from "../costs.ts";
import { replyHelp } from "../registry/help.ts";
import { hashOf } from "./run-script.ts";

/** SCRIPT LOAD script */
const scriptLoad: WriteCommand = {
  kind: "write",
  name: "script|load",
  summary: "Loads a script into the cluster's script cache without running it",
  complexity: "O(N) where N is the length of the script",
  since: "2.6.0",
  group: "scripting",
  arity: 3,
  flags: ["noscript", "stale"],
  categories: ["slow", "scripting"],
  keySpecs: [],
  arguments: [{ name: "script", type: "string" }],
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  needsLevel: APPLICATIONS_LEVEL,
  cost: scriptCost,
  run: ({ argv, reply, scripts, budget }) => {
    const script = scripts.cache.take(argv.latin1(2), "loaded", budget);
    if (typeof script === "string") reply.error(script);
    else reply.bulkText(script.hash);
  },
};

/** SCRIPT EXISTS sha1 [sha1 ...] */
const scriptExists: EdgeCommand = {
  kind: "edge",
  name: "script|exists",
  summary: "Checks whether scripts exist in the script cache",
  complexity: "O(N) where N is the number of scripts given",
  since: "2.6.0",
  group: "scripting",
  arity: -3,
  flags: ["noscript"],
  categories: ["slow", "scripting"],
  keySpecs: [],
  arguments: [{ name: "sha1", type: "string", flags: ["multiple"] }],
  tips: ["request_policy:all_shards", "response_policy:agg_logical_and"],
  needsLevel: APPLICATIONS_LEVEL,
  isConfirmed: true,
  run: ({ argv, reply, server }) => {
    reply.array(argv.count - 2);
    for (let index = 2; index < argv.count; index++) {
      reply.integer(server.replica.scripts.cache.byHash(hashOf(argv, index)) === undefined ? 0 : 1);
    }
  },
};

/** SCRIPT SHOW sha1, from Valkey */
const scriptShow: EdgeCommand = {
  kind: "edge",
  name: "script|show",
  summary: "Returns the source of a cached script, as in Valkey",
  complexity: "O(N) where N is the length of the script",
  since: "8.0.0",
  group: "scripting",
  arity: 3,
  needsLevel: REDIS_8_LEVEL,
  flags: ["noscript"],
  categories: ["slow", "scripting"],
  keySpecs: [],
  arguments: [{ name: "sha1", type: "string" }],
  isConfirmed: true,
  run: ({ argv, reply, server }) => {
    const script = server.replica.scripts.cache.byHash(hashOf(argv, 2));
    if (script === undefined) reply.error("NOSCRIPT No matching script.");
    else reply.bulk(Buffer.from(script.text, "latin1"));
  },
};

/** SCRIPT FLUSH [ASYNC | SYNC]: both mean the same. */
const scriptFlush: WriteCommand = {
  kind: "write",
  name: "script|flush",
  summary: "Removes all scripts from the script cache",
  complexity: "O(N) where N is the number of scripts",
  since: "2.6.0",
  group: "scripting",
  arity: -2,
  flags: ["noscript"],
  categories: ["slow", "scripting"],
  keySpecs: [],
  arguments: [
    {
      name: "async",
      type: "oneof",
      since: "6.2.0",
      flags: ["optional"],
      arguments: [
        { name: "async", type: "pure-token", token: "ASYNC" },
        { name: "sync", type: "pure-token", token: "SYNC" },
      ],
    },
  ],
  history: [["6.2.0", "Added the `ASYNC` and `SYNC` options."]],
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  needsLevel: APPLICATIONS_LEVEL,
  cost: basicCost,
  run: ({ argv, reply, scripts }) => {
    const isPlain = argv.count === 2;
    if (!isPlain && !(argv.count === 3 && (argv.isWord(2, "ASYNC") || argv.isWord(2, "SYNC")))) {
      return reply.error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
    }
    scripts.cache.clear();
    reply.ok();
  },
};

/** SCRIPT KILL: none is ever found running, as nothing else runs meanwhile. */
const scriptKill: EdgeCommand = {
  kind: "edge",
  name: "script|kill",
  summary: "Terminates the running script",
  differs: "never finds anything to terminate; `request-work-limit` aborts code that runs too long",
  complexity: "O(1)",
  since: "2.6.0",
  group: "scripting",
  arity: 2,
  flags: ["noscript", "allow_busy"],
  categories: ["slow", "scripting"],
  keySpecs: [],
  arguments: [],
  tips: ["request_policy:all_shards", "response_policy:one_succeeded"],
  needsLevel: APPLICATIONS_LEVEL,
  run: ({ reply }) => reply.error("NOTBUSY No scripts in execution right now."),
};

const NO_DEBUGGER =
  "ERR there is no debugger: scripts run on every node; try them with `redis-cli --ldb` on a Redis";

/** SCRIPT DEBUG YES | SYNC | NO: a script runs on every node, so a debugger cannot pause it on one. */
const scriptDebug: EdgeCommand = {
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

/** SCRIPT HELP */
const scriptHelp: EdgeCommand = {
  kind: "edge",
  name: "script|help",
  summary: "Returns help text for the subcommands",
  complexity: "O(1)",
  since: "5.0.0",
  group: "scripting",
  arity: 2,
  flags: ["loading", "stale"],
  categories: ["slow", "scripting"],
  keySpecs: [],
  arguments: [],
  needsLevel: APPLICATIONS_LEVEL,
  run: (context) =>
    replyHelp(context, "SCRIPT", [
      "DEBUG (YES|SYNC|NO)",
      "    Set the debug mode for subsequent scripts executed.",
      "EXISTS <sha1> [<sha1> ...]",
      "    Return information about the existence of the scripts in the script cache.",
      "FLUSH [ASYNC|SYNC]",
      "    Flush the Lua scripts cache. Very dangerous on replicas.",
      "    When called without the optional mode argument, the behavior is determined by the",
      "    lazyfree-lazy-user-flush configuration directive. Valid modes are:",
      "    * ASYNC: Asynchronously flush the scripts cache.",
      "    * SYNC: Synchronously flush the scripts cache.",
      "KILL",
      "    Kill the currently executing Lua script.",
      "LOAD <script>",
      "    Load a script into the scripts cache without executing it.",
    ]),
};

/** SCRIPT DEBUG | EXISTS | FLUSH | HELP | KILL | LOAD */
export const script: ContainerCommand = {
  kind: "container",
  name: "script",
  summary: "A container for script cache commands",
  complexity: "Depends on the subcommand",
  since: "2.6.0",
  group: "scripting",
  arity: -2,
  flags: [],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  needsLevel: APPLICATIONS_LEVEL,
  subcommands: [
    scriptDebug,
    scriptExists,
    scriptFlush,
    scriptHelp,
    scriptKill,
    scriptLoad,
    scriptShow,
  ],
};
