/** FUNCTION and its subcommands. */
import { Glob, GLOB_BYTES_MAX, KeyAccess, PATTERN_TOO_LONG } from "@ferrite/acl";
import { dumpLibraries, readLibraries } from "../../../engine/rdb/payload.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import { container, write } from "../../../engine/commands/builders.ts";
import { edge } from "../edge-command.ts";
import type {
  ContainerCommand,
  EdgeCommand,
  WriteCommand,
  WriteContext,
} from "../../../engine/commands/command.ts";
import { basicCost, scriptCost, unpackingCharge } from "../../../engine/commands/costs.ts";
import { quotedArgument, subcommandSyntaxText } from "../../../engine/commands/registry/refusal.ts";
import type {
  Library,
  LibraryLoader,
  RestorePolicy,
} from "../../../engine/commands/views/scripts-view.ts";
import { SCRIPT_FLAGS } from "../../../engine/commands/scripting/script-flags.ts";
import { bytesOf, replyValue, wordSet, type ReplyValue } from "../replies.ts";
import { helpCommand } from "../../../engine/commands/registry/help.ts";
import { hasLibraryOwners, hasRedis88Payloads } from "../../../engine/replay/level-rules.ts";

const FACTS = { group: "scripting", since: "7.0.0" } as const;

/** A user that may write every key may also change every library. Any other user may change only its own. */
function loaderOf({ user, budget, featureLevel }: WriteContext): LibraryLoader {
  if (user === undefined || !hasLibraryOwners(featureLevel)) return { budget, refusal: () => null };
  const hasAllKeys = user.keyFilter(0, KeyAccess.ReadWrite) === null;
  return {
    budget,
    owner: user.name,
    refusal: ({ name, owner = user.name }) =>
      hasAllKeys || owner === user.name
        ? null
        : `NOPERM the library '${name}' belongs to another user`,
  };
}

/** Replies with an error if the user may not delete one of the libraries. */
function refusesDeletion(context: WriteContext, libraries: readonly Library[]): boolean {
  const loader = loaderOf(context);
  const refusal = libraries.map((library) => loader.refusal(library)).find((text) => text !== null);
  if (refusal !== undefined) context.reply.error(refusal);
  return refusal !== undefined;
}

const functionLoad: WriteCommand = write("function|load", FACTS, {
  summary: "Loads a function library",
  complexity: "O(N) where N is the length of the code",
  flags: ["write", "denyoom", "noscript"],
  syntax: "[REPLACE] function-code",
  tips: ["request_policy:all_shards", "response_policy:all_succeeded"],
  cost: scriptCost,
  run(context) {
    const { argv, reply, scripts, slots } = context;
    const last = argv.count - 1;
    for (let index = 2; index < last; index++) {
      if (argv.isWord(index, "REPLACE")) continue;
      return reply.error(`ERR Unknown option given: ${quotedArgument(argv, index)}`);
    }
    const code = argv.latin1(last);
    // Cluster clients send the command to every shard, and the first call loads it for all of them.
    const isRepeated =
      slots?.isSharded === true && scripts.libraries.all.some((one) => one.code === code);
    const library = scripts.libraries.load(code, last > 2 || isRepeated, loaderOf(context));
    if (typeof library === "string") reply.error(library);
    else reply.bulkText(library.name);
  },
});

const functionDelete: WriteCommand = write("function|delete", FACTS, {
  summary: "Deletes a library with its functions",
  flags: ["write", "noscript"],
  syntax: "library-name",
  tips: ["request_policy:all_shards", "response_policy:all_succeeded"],
  cost: basicCost,
  run(context) {
    const { argv, reply, scripts, slots } = context;
    const named = scripts.libraries.all.filter(({ name }) => name === argv.latin1(2));
    if (refusesDeletion(context, named)) return;
    // Cluster clients send the command to every shard, and the first call deletes it for all of them.
    if (scripts.libraries.delete(argv.latin1(2)) || slots?.isSharded === true) reply.ok();
    else reply.error("ERR Library not found");
  },
});

/** FUNCTION FLUSH [ASYNC | SYNC]: the option has no effect. */
const functionFlush: WriteCommand = write("function|flush", FACTS, {
  summary: "Deletes all libraries",
  complexity: "O(N) where N is the number of functions",
  flags: ["write", "noscript"],
  syntax: "[flush-type: ASYNC | SYNC]",
  tips: ["request_policy:all_shards", "response_policy:all_succeeded"],
  cost: basicCost,
  run(context) {
    const { argv, reply, scripts } = context;
    if (argv.count > 3) return reply.error(subcommandSyntaxText(argv, "FUNCTION"));
    if (argv.count === 3 && !argv.isWord(2, "ASYNC") && !argv.isWord(2, "SYNC")) {
      return reply.error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
    }
    if (refusesDeletion(context, scripts.libraries.all)) return undefined;
    scripts.libraries.clear();
    reply.ok();
  },
});

const functionList: EdgeCommand = edge("function|list", FACTS, {
  summary: "Lists the libraries and their functions",
  complexity: "O(N) where N is the number of functions",
  flags: ["noscript"],
  syntax: "[LIBRARYNAME library-name-pattern] [WITHCODE]",
  tips: ["nondeterministic_output_order"],
  isConfirmed: true,
  run({ argv, reply, server }) {
    const options = readOptions(argv);
    if (typeof options === "string") return reply.error(options);
    const { patternAt, withCode } = options;
    if (patternAt > 0 && argv.length(patternAt) > GLOB_BYTES_MAX) {
      return reply.error(PATTERN_TOO_LONG);
    }
    const pattern = patternAt === 0 ? null : new Glob(argv.bytes(patternAt), { ignoreCase: true });
    const { all } = server.replica.scripts.libraries;
    const found =
      pattern === null
        ? all
        : all.filter(({ name }) => pattern.matches(bytesOf(name), 0, name.length));
    replyValue(
      reply,
      found.map((library) => libraryFacts(library, withCode)),
    );
  },
});

interface Options {
  /** The index of the pattern argument; 0 lists all libraries. */
  readonly patternAt: number;
  readonly withCode: boolean;
}

/** Returns an error text for an unknown or repeated option. */
function readOptions(argv: Argv): Options | string {
  let patternAt = 0;
  let withCode = false;
  for (let index = 2; index < argv.count; index++) {
    if (!withCode && argv.isWord(index, "WITHCODE")) withCode = true;
    else if (patternAt === 0 && argv.isWord(index, "LIBRARYNAME")) {
      index++;
      if (index === argv.count) return "ERR library name argument was not given";
      patternAt = index;
    } else return `ERR Unknown argument ${quotedArgument(argv, index)}`;
  }
  return { patternAt, withCode };
}

function libraryFacts({ name, code, functions }: Library, withCode: boolean): ReplyValue {
  return {
    library_name: name,
    engine: "LUA",
    functions: functions.map(({ name, description, flags }) => ({
      name,
      description: description === null ? null : bytesOf(description),
      flags: wordSet(SCRIPT_FLAGS.filter((_, at) => (flags & (1 << at)) !== 0)),
    })),
    library_code: withCode ? bytesOf(code) : undefined,
  };
}

const functionDump: EdgeCommand = edge("function|dump", FACTS, {
  summary: "Serializes all libraries for FUNCTION RESTORE",
  complexity: "O(N) where N is the length of their code",
  flags: ["noscript"],
  isConfirmed: true,
  run: ({ reply, server }) => {
    reply.bulk(dumpLibraries(server.replica.scripts.libraries.all.map(({ code }) => code)));
  },
});

const functionRestore: WriteCommand = write("function|restore", FACTS, {
  summary: "Restores libraries serialized by FUNCTION DUMP",
  complexity: "O(N) where N is the length of their code",
  flags: ["write", "denyoom", "noscript"],
  syntax: "serialized-value [policy: FLUSH | APPEND | REPLACE]",
  tips: ["request_policy:all_shards", "response_policy:all_succeeded"],
  cost: scriptCost,
  run(context) {
    const { argv, reply, scripts } = context;
    if (argv.count > 4) return reply.error(subcommandSyntaxText(argv, "FUNCTION"));
    const policy = argv.count === 4 ? policyOf(argv) : "append";
    if (policy === null) {
      return reply.error(
        "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.",
      );
    }
    const codes = readLibraries(
      argv.bytes(2),
      !hasRedis88Payloads(context.featureLevel),
      unpackingCharge(context),
    );
    if (typeof codes === "string") return reply.error(codes);
    // Cluster clients send the command to every shard, and the first call loads it for all of them.
    const loaded =
      context.slots?.isSharded === true && policy === "append" ? scripts.libraries.all : [];
    const added = codes.filter((code) => !loaded.some((library) => library.code === code));
    const error = scripts.libraries.restore(added, policy, loaderOf(context));
    if (error === null) reply.ok();
    else reply.error(error);
  },
});

function policyOf(argv: Argv): RestorePolicy | null {
  if (argv.isWord(3, "APPEND")) return "append";
  if (argv.isWord(3, "REPLACE")) return "replace";
  return argv.isWord(3, "FLUSH") ? "flush" : null;
}

/** FUNCTION STATS: never reports a running function, because no command runs during one. */
const functionStats: EdgeCommand = edge("function|stats", FACTS, {
  summary: "Returns the running function and the number of functions",
  flags: ["noscript", "allow_busy"],
  tips: ["nondeterministic_output", "request_policy:all_shards", "response_policy:special"],
  run: ({ reply, server }) => {
    const { all } = server.replica.scripts.libraries;
    const count = all.reduce((sum, { functions }) => sum + functions.length, 0);
    const engines = { LUA: { libraries_count: all.length, functions_count: count } };
    replyValue(reply, { running_script: null, engines });
  },
});

/** FUNCTION KILL: never finds a running function, because no command runs during one. */
const functionKill: EdgeCommand = edge("function|kill", FACTS, {
  summary: "Terminates the running function",
  differs: "never finds anything to terminate; `request-work-limit` aborts code that runs too long",
  flags: ["noscript", "allow_busy"],
  tips: ["request_policy:all_shards", "response_policy:one_succeeded"],
  run: ({ reply }) => reply.error("NOTBUSY No scripts in execution right now."),
});

const functionHelp: EdgeCommand = helpCommand("function", { group: "scripting", since: "7.0.0" }, [
  "LOAD [REPLACE] <FUNCTION CODE>",
  "    Create a new library with the given library name and code.",
  "DELETE <LIBRARY NAME>",
  "    Delete the given library.",
  "LIST [LIBRARYNAME PATTERN] [WITHCODE]",
  "    Return general information on all the libraries:",
  "    * Library name",
  "    * The engine used to run the Library",
  "    * Functions list",
  "    * Library code (if WITHCODE is given)",
  "    It also possible to get only function that matches a pattern using LIBRARYNAME argument.",
  "STATS",
  "    Return information about the current function running:",
  "    * Function name",
  "    * Command used to run the function",
  "    * Duration in MS that the function is running",
  "    If no function is running, return nil",
  "    In addition, returns a list of available engines.",
  "KILL",
  "    Kill the current running function.",
  "FLUSH [ASYNC|SYNC]",
  "    Delete all the libraries.",
  "    When called without the optional mode argument, the behavior is determined by the",
  "    lazyfree-lazy-user-flush configuration directive. Valid modes are:",
  "    * ASYNC: Asynchronously flush the libraries.",
  "    * SYNC: Synchronously flush the libraries.",
  "DUMP",
  "    Return a serialized payload representing the current libraries, can be restored using FUNCTION RESTORE command",
  "RESTORE <PAYLOAD> [FLUSH|APPEND|REPLACE]",
  "    Restore the libraries represented by the given payload, it is possible to give a restore policy to",
  "    control how to handle existing libraries (default APPEND):",
  "    * FLUSH: delete all existing libraries.",
  "    * APPEND: appends the restored libraries to the existing libraries. On collision, abort.",
  "    * REPLACE: appends the restored libraries to the existing libraries, On collision, replace the old",
  "      libraries with the new libraries (notice that even on this option there is a chance of failure",
  "      in case of functions name collision with another library).",
]);

export const functionCommand: ContainerCommand = container("function", "scripting", {
  summary: "A container for commands about libraries of functions",
  since: "7.0.0",
  subcommands: [
    functionDelete,
    functionDump,
    functionFlush,
    functionHelp,
    functionKill,
    functionList,
    functionLoad,
    functionRestore,
    functionStats,
  ],
});
