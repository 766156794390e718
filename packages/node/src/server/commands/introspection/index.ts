/** COMMAND and its subcommands, which describe the command table to clients. */
import type {
  ContainerCommand,
  EdgeCommand,
  CommandSpec,
} from "../../../engine/commands/command.ts";
import { edge, withSubcommands, type EdgeContext } from "../edge-command.ts";
import { secretsOfQuoted } from "../../../engine/commands/secret-arguments.ts";
import { replyValue, wordSet } from "../replies.ts";
import { Argv } from "../../../engine/resp/argv.ts";
import { Glob, GLOB_BYTES_MAX, PATTERN_TOO_LONG } from "@ferrite/acl";
import { SYNTAX_ERROR } from "../../../engine/commands/error-texts.ts";
import { acceptsCount } from "../../../engine/commands/registry/refusal.ts";
import { extractKeys, hasKeys } from "../../../engine/commands/registry/key-extraction.ts";
import { helpCommand } from "../../../engine/commands/registry/help.ts";
import { infoOf, docsOf } from "./descriptions.ts";

export interface TableView {
  /** The top-level commands, sorted by name. */
  readonly commands: readonly CommandSpec[];
  /** Looks a command up by its full name, ignoring case. */
  byName(name: string): CommandSpec | null;
  /** Returns a request's command without checking its arity. */
  resolve(argv: Argv): CommandSpec | null;
}

const FILTERED_COUNT = 5;

type Filter = (command: CommandSpec) => boolean;

function runList(context: EdgeContext, table: TableView): void {
  const { argv, reply } = context;
  const filter = argv.count === 2 ? () => true : parseFilter(context);
  if (typeof filter === "string") return reply.error(filter);
  const all = table.commands.flatMap((command) =>
    command.kind === "container" ? [command, ...command.subcommands] : [command],
  );
  replyValue(
    reply,
    all.filter(filter).map(({ name }) => name),
  );
}

/** Returns the filter, or an error text. */
function parseFilter({ argv }: EdgeContext): Filter | string {
  if (argv.count !== FILTERED_COUNT || !argv.isWord(2, "FILTERBY")) return SYNTAX_ERROR;
  if (argv.isWord(3, "MODULE")) return () => false;
  if (argv.isWord(3, "ACLCAT")) {
    const category = argv.latin1(4).toLowerCase();
    return (command) => command.categories.some((name) => name === category);
  }
  if (argv.isWord(3, "PATTERN")) {
    if (argv.length(4) > GLOB_BYTES_MAX) return PATTERN_TOO_LONG;
    const glob = new Glob(argv.bytes(4), { ignoreCase: true });
    return (command) => {
      const name = Buffer.from(command.name, "latin1");
      return glob.matches(name, 0, name.length);
    };
  }
  return SYNTAX_ERROR;
}

/** The quoted request begins at this argument. */
const REQUEST_START = 2;

function replyRequestKeys(
  { argv, reply }: EdgeContext,
  table: TableView,
  { withFlags }: { readonly withFlags: boolean },
): void {
  const request = new Argv();
  request.reset(argv.buffer);
  for (let index = REQUEST_START; index < argv.count; index++) {
    request.push(argv.starts[index], argv.ends[index]);
  }
  const command = table.resolve(request);
  if (command === null) return reply.error("ERR Invalid command specified");
  if (!hasKeys(command)) return reply.error("ERR The command has no key arguments");
  if (!acceptsCount(command.arity, request.count))
    return reply.error("ERR Invalid number of arguments specified for command");
  const keys = extractKeys(command, request);
  if (keys === null || (keys.length === 0 && !command.flags.includes("no_mandatory_keys")))
    return reply.error("ERR Invalid arguments specified for command");
  const names = keys.map(({ index }) => request.bytes(index));
  replyValue(reply, withFlags ? names.map((name, at) => [name, wordSet(keys[at].flags)]) : names);
}

function runInfo({ argv, reply }: EdgeContext, table: TableView): void {
  replyValue(
    reply,
    named(argv, table).map((command) => command && infoOf(command)),
  );
}

/** The commands that the arguments name, with null for an unknown name. Without names, all commands. */
function named(argv: Argv, table: TableView): readonly (CommandSpec | null)[] {
  if (argv.count <= 2) return table.commands;
  return Array.from({ length: argv.count - 2 }, (_, at) => table.byName(argv.latin1(at + 2)));
}

const commandHelp: EdgeCommand = helpCommand(
  "command",
  { group: "server", since: "5.0.0", categories: ["connection"] },
  [
    "(no subcommand)",
    "    Return details about all Redis commands.",
    "COUNT",
    "    Return the total number of commands in this Redis server.",
    "LIST",
    "    Return a list of all commands in this Redis server.",
    "INFO [<command-name> ...]",
    "    Return details about multiple Redis commands.",
    "    If no command names are given, documentation details for all",
    "    commands are returned.",
    "DOCS [<command-name> ...]",
    "    Return documentation details about multiple Redis commands.",
    "    If no command names are given, documentation details for all",
    "    commands are returned.",
    "GETKEYS <full-command>",
    "    Return the keys from a full Redis command.",
    "GETKEYSANDFLAGS <full-command>",
    "    Return the keys and the access flags from a full Redis command.",
  ],
);

/** Unknown names are omitted. */
function runDocs({ argv, reply }: EdgeContext, table: TableView): void {
  replyValue(reply, docsOf(named(argv, table).filter((command) => command !== null)));
}

const FACTS = { group: "server", flags: ["loading", "stale"], categories: ["connection"] } as const;

/** The COMMAND container over `table`, which may contain it: the table is read only when it runs. */
export function commandCommand(table: TableView): ContainerCommand {
  const bare = edge("command", FACTS, {
    summary: "Returns information about all commands",
    complexity: "O(N) where N is the number of commands",
    since: "2.8.13",
    arity: -1,
    tips: ["nondeterministic_output_order"],
    run: (context) => runInfo(context, table),
  });
  return withSubcommands(bare, [
    // Containers count once.
    edge("command|count", FACTS, {
      summary: "Returns the number of commands",
      since: "2.8.13",
      run: ({ reply }) => reply.integer(table.commands.length),
    }),
    edge("command|docs", FACTS, {
      summary: "Returns the documentation of commands",
      differs: "summaries, notes and histories use Ferrite's own wording",
      complexity: "O(N) where N is the number of commands given",
      since: "7.0.0",
      syntax: "[command-name...]",
      tips: ["nondeterministic_output_order"],
      run: (context) => runDocs(context, table),
    }),
    edge("command|getkeys", FACTS, {
      summary: "Finds the keys of a request",
      complexity: "O(N) where N is the number of words of the request",
      since: "2.8.13",
      syntax: "command [arg...]",
      secretsOf: secretsOfQuoted(2),
      run: (context) => replyRequestKeys(context, table, { withFlags: false }),
    }),
    edge("command|getkeysandflags", FACTS, {
      summary: "Returns the keys of a request and their access flags",
      complexity: "O(N) where N is the number of words of the request",
      since: "7.0.0",
      syntax: "command [arg...]",
      secretsOf: secretsOfQuoted(2),
      run: (context) => replyRequestKeys(context, table, { withFlags: true }),
    }),
    commandHelp,
    edge("command|info", FACTS, {
      summary: "Returns information about commands",
      complexity: "O(N) where N is the number of commands given",
      since: "2.8.13",
      syntax: "[command-name...]",
      history: [["7.0.0", "Describes all commands if no name is given."]],
      tips: ["nondeterministic_output_order"],
      run: (context) => runInfo(context, table),
    }),
    edge("command|list", FACTS, {
      summary: "Lists the names of commands",
      differs:
        "patterns longer than 4,096 bytes are rejected, because matching time grows with pattern " +
        "length",
      complexity: "O(N) where N is the number of commands",
      since: "7.0.0",
      syntax:
        "[FILTERBY <filterby: MODULE module-name | ACLCAT category | PATTERN pattern:pattern>]",
      tips: ["nondeterministic_output_order"],
      run: (context) => runList(context, table),
    }),
  ]);
}
