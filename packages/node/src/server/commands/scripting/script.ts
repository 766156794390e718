/** SCRIPT and its subcommands. */
import { LEVEL_0_2 } from "../../../engine/feature-level.ts";
import { container, write } from "../../../engine/commands/builders.ts";
import { edge } from "../edge-command.ts";
import type {
  ContainerCommand,
  EdgeCommand,
  WriteCommand,
} from "../../../engine/commands/command.ts";
import { basicCost, scriptCost } from "../../../engine/commands/costs.ts";
import { hashOf } from "../../../engine/commands/scripting/run-script.ts";
import { helpCommand } from "../../../engine/commands/registry/help.ts";

const FACTS = { group: "scripting", since: "2.6.0", flags: ["noscript"] } as const;

const scriptLoad: WriteCommand = write("script|load", FACTS, {
  summary: "Loads a script into the cluster's script cache without running it",
  complexity: "O(N) where N is the length of the script",
  flags: ["noscript", "stale"],
  syntax: "script",
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  cost: scriptCost,
  run: ({ argv, reply, scripts, budget }) => {
    const script = scripts.cache.take(argv.latin1(2), "loaded", budget);
    if (typeof script === "string") reply.error(script);
    else reply.bulkText(script.hash);
  },
});

const scriptExists: EdgeCommand = edge("script|exists", FACTS, {
  summary: "Checks whether scripts exist in the script cache",
  complexity: "O(N) where N is the number of scripts given",
  syntax: "sha1...",
  tips: ["request_policy:all_shards", "response_policy:agg_logical_and"],
  isConfirmed: true,
  run: ({ argv, reply, server }) => {
    reply.array(argv.count - 2);
    for (let index = 2; index < argv.count; index++) {
      reply.integer(server.replica.scripts.cache.byHash(hashOf(argv, index)) === undefined ? 0 : 1);
    }
  },
});

/** SCRIPT SHOW sha1, from Valkey */
const scriptShow: EdgeCommand = edge("script|show", FACTS, {
  summary: "Returns the source of a cached script, as in Valkey",
  complexity: "O(N) where N is the length of the script",
  since: "8.0.0",
  needsLevel: LEVEL_0_2,
  syntax: "sha1",
  isConfirmed: true,
  run: ({ argv, reply, server }) => {
    const script = server.replica.scripts.cache.byHash(hashOf(argv, 2));
    if (script === undefined) reply.error("NOSCRIPT No matching script.");
    else reply.bulk(Buffer.from(script.text, "latin1"));
  },
});

/** SCRIPT FLUSH [ASYNC | SYNC]: the option has no effect. */
const scriptFlush: WriteCommand = write("script|flush", FACTS, {
  summary: "Removes all scripts from the script cache",
  complexity: "O(N) where N is the number of scripts",
  syntax: "[flush-type: ASYNC | SYNC]@6.2.0",
  history: [["6.2.0", "Added the `ASYNC` and `SYNC` options."]],
  tips: ["request_policy:all_nodes", "response_policy:all_succeeded"],
  cost: basicCost,
  run: ({ argv, reply, scripts }) => {
    const isPlain = argv.count === 2;
    if (!isPlain && !(argv.count === 3 && (argv.isWord(2, "ASYNC") || argv.isWord(2, "SYNC")))) {
      return reply.error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
    }
    scripts.cache.clear();
    reply.ok();
  },
});

/** SCRIPT KILL: never finds a running script, because no command runs during one. */
const scriptKill: EdgeCommand = edge("script|kill", FACTS, {
  summary: "Terminates the running script",
  differs: "never finds anything to terminate; `request-work-limit` aborts code that runs too long",
  flags: ["noscript", "allow_busy"],
  tips: ["request_policy:all_shards", "response_policy:one_succeeded"],
  run: ({ reply }) => reply.error("NOTBUSY No scripts in execution right now."),
});

const NO_DEBUGGER =
  "ERR there is no debugger: scripts run on every node; try them with `redis-cli --ldb` on a Redis";

/** SCRIPT DEBUG YES | SYNC | NO: a script runs on every node, so a debugger cannot pause it on one. */
const scriptDebug: EdgeCommand = edge("script|debug", FACTS, {
  summary: "Sets the script debug mode",
  differs: "there is no debugger: `YES` and `SYNC` are rejected",
  since: "3.2.0",
  syntax: "<mode: YES | SYNC | NO>",
  run: ({ argv, reply }) => {
    if (argv.isWord(2, "NO")) reply.ok();
    else if (argv.isWord(2, "YES") || argv.isWord(2, "SYNC")) reply.error(NO_DEBUGGER);
    else reply.error("ERR Use SCRIPT DEBUG YES/SYNC/NO");
  },
});

const scriptHelp: EdgeCommand = helpCommand("script", { group: "scripting", since: "5.0.0" }, [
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
]);

export const script: ContainerCommand = container("script", "scripting", {
  summary: "A container for script cache commands",
  since: "2.6.0",
  subcommands: [
    scriptDebug,
    scriptExists,
    scriptFlush,
    scriptHelp,
    scriptKill,
    scriptLoad,
    scriptShow,
  ],
});
