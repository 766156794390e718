import { Glob, GLOB_BYTES_MAX, PATTERN_TOO_LONG } from "@ferrite/acl";
import { arg, oneOf, optional } from "../../../engine/commands/builders.ts";
import { edge, type EdgeContext } from "../edge-command.ts";
import type { EdgeCommand, CommandSpec } from "../../../engine/commands/command.ts";
import { SYNTAX_ERROR } from "../../../engine/commands/error-texts.ts";
import type { TableView } from "./table-view.ts";

/** COMMAND LIST [FILTERBY MODULE name | ACLCAT category | PATTERN pattern] */
export function commandList(table: TableView): EdgeCommand {
  return edge("command|list", "server", {
    summary: "Lists the names of commands",
    differs:
      "patterns longer than 4,096 bytes are rejected, because matching time grows with pattern " +
      "length",
    complexity: "O(N) where N is the number of commands",
    since: "7.0.0",
    arity: -2,
    flags: ["loading", "stale"],
    categories: ["connection"],
    arguments: [
      {
        ...optional(
          oneOf(
            "filterby",
            arg("module-name", "string", "MODULE"),
            arg("category", "string", "ACLCAT"),
            arg("pattern", "pattern", "PATTERN"),
          ),
        ),
        token: "FILTERBY",
      },
    ],
    tips: ["nondeterministic_output_order"],
    run: (context) => runList(context, table),
  });
}

const FILTERED_COUNT = 5;

type Filter = (command: CommandSpec) => boolean;

function runList(context: EdgeContext, table: TableView): void {
  const { argv, reply } = context;
  const filter = argv.count === 2 ? () => true : parseFilter(context);
  if (typeof filter === "string") {
    reply.error(filter);
    return;
  }
  const names: string[] = [];
  for (const command of table.commands) {
    if (filter(command)) names.push(command.name);
    if (command.kind !== "container") continue;
    for (const subcommand of command.subcommands) {
      if (filter(subcommand)) names.push(subcommand.name);
    }
  }
  reply.array(names.length);
  for (const name of names) reply.bulkText(name);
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
