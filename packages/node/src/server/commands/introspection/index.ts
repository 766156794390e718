/** COMMAND and its subcommands, which describe the command table to clients. */
import type {
  CommandFacts,
  ContainerCommand,
  EdgeCommand,
  CommandSpec,
} from "../../../engine/commands/command.ts";
import { edge, type EdgeContext } from "../edge-command.ts";
import { commandList } from "./command-list.ts";
import { replyAllInfo, replyInfo } from "./reply-info.ts";
import type { TableView } from "./table-view.ts";
import { arg, multiple, optional } from "../../../engine/commands/builders.ts";
import { replyDocs } from "./reply-docs.ts";
import { secretsOfQuoted } from "../../../engine/commands/secret-arguments.ts";
import { replyRequestKeys } from "./request-keys.ts";
import { replyHelp } from "../../../engine/commands/registry/help.ts";

/** COMMAND INFO [command-name ...] */
function commandInfo(table: TableView): EdgeCommand {
  return edge("command|info", "server", {
    summary: "Returns information about commands",
    complexity: "O(N) where N is the number of commands given",
    since: "2.8.13",
    arity: -2,
    flags: ["loading", "stale"],
    categories: ["connection"],
    arguments: [optional(multiple(arg("command-name", "string")))],
    history: [["7.0.0", "Describes all commands if no name is given."]],
    tips: ["nondeterministic_output_order"],
    run: (context) => runInfo(context, table),
  });
}

function runInfo({ argv, reply }: EdgeContext, table: TableView): void {
  if (argv.count === 2) {
    replyAllInfo(reply, table.commands);
    return;
  }
  reply.array(argv.count - 2);
  for (let index = 2; index < argv.count; index++) {
    const command = table.byName(argv.latin1(index));
    if (command === null) reply.nullBulk();
    else replyInfo(reply, command);
  }
}

/** COMMAND HELP */
const commandHelp: EdgeCommand = edge("command|help", "server", {
  summary: "Returns help text for the subcommands",
  complexity: "O(1)",
  since: "5.0.0",
  arity: 2,
  flags: ["loading", "stale"],
  categories: ["connection"],
  run: (context) =>
    replyHelp(context, "COMMAND", [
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
    ]),
});

/** COMMAND GETKEYSANDFLAGS command [argument ...] */
function commandGetkeysandflags(table: TableView): EdgeCommand {
  return edge("command|getkeysandflags", "server", {
    summary: "Returns the keys of a request and their access flags",
    complexity: "O(N) where N is the number of words of the request",
    since: "7.0.0",
    arity: -3,
    arguments: [arg("command", "string"), optional(multiple(arg("arg", "string")))],
    flags: ["loading", "stale"],
    categories: ["connection"],
    secretsOf: secretsOfQuoted(2),
    run: (context) => replyRequestKeys(context, table, { withFlags: true }),
  });
}

/** COMMAND GETKEYS command [argument ...] */
function commandGetkeys(table: TableView): EdgeCommand {
  return edge("command|getkeys", "server", {
    summary: "Finds the keys of a request",
    complexity: "O(N) where N is the number of words of the request",
    since: "2.8.13",
    arity: -3,
    arguments: [arg("command", "string"), optional(multiple(arg("arg", "string")))],
    flags: ["loading", "stale"],
    categories: ["connection"],
    secretsOf: secretsOfQuoted(2),
    run: (context) => replyRequestKeys(context, table, { withFlags: false }),
  });
}

/** COMMAND DOCS [command-name ...] */
function commandDocs(table: TableView): EdgeCommand {
  return edge("command|docs", "server", {
    summary: "Returns the documentation of commands",
    differs: "summaries, notes and histories use Ferrite's own wording",
    complexity: "O(N) where N is the number of commands given",
    since: "7.0.0",
    arity: -2,
    flags: ["loading", "stale"],
    categories: ["connection"],
    arguments: [optional(multiple(arg("command-name", "string")))],
    tips: ["nondeterministic_output_order"],
    run: (context) => runDocs(context, table),
  });
}

/** Unknown names are omitted. */
function runDocs({ argv, reply }: EdgeContext, table: TableView): void {
  let commands = table.commands;
  if (argv.count > 2) {
    const named: CommandSpec[] = [];
    for (let index = 2; index < argv.count; index++) {
      const command = table.byName(argv.latin1(index));
      if (command !== null) named.push(command);
    }
    commands = named;
  }
  reply.map(commands.length);
  for (const command of commands) replyDocs(reply, command);
}

/** COMMAND COUNT: containers count once. */
function commandCount(table: TableView): EdgeCommand {
  return edge("command|count", "server", {
    summary: "Returns the number of commands",
    complexity: "O(1)",
    since: "2.8.13",
    arity: 2,
    flags: ["loading", "stale"],
    categories: ["connection"],
    run: ({ reply }) => reply.integer(table.commands.length),
  });
}

const COMMAND_FACTS: CommandFacts = {
  name: "command",
  summary: "Returns information about all commands",
  complexity: "O(N) where N is the number of commands",
  since: "2.8.13",
  group: "server",
  arity: -1,
  flags: ["loading", "stale"],
  categories: ["slow", "connection"],
  keySpecs: [],
  arguments: [],
  tips: ["nondeterministic_output_order"],
};

/** The COMMAND container over `table`, which may contain it: the table is read only when it runs. */
export function commandCommand(table: TableView): ContainerCommand {
  return {
    kind: "container",
    ...COMMAND_FACTS,
    bare: {
      ...COMMAND_FACTS,
      kind: "edge",
      run: (context: EdgeContext) => replyAllInfo(context.reply, table.commands),
    },
    subcommands: [
      commandCount(table),
      commandDocs(table),
      commandGetkeys(table),
      commandGetkeysandflags(table),
      commandHelp,
      commandInfo(table),
      commandList(table),
    ],
  };
}
