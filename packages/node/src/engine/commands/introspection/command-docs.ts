import { BASE_LEVEL } from "../../feature-level.ts";
import { arg, edge, multiple, optional } from "../builders.ts";
import type { EdgeCommand, EdgeContext, CommandSpec } from "../command.ts";
import { replyDocs } from "./reply-docs.ts";
import type { TableView } from "./table-view.ts";

/** COMMAND DOCS [command-name ...] */
export function commandDocs(table: TableView): EdgeCommand {
  return edge("command|docs", "server", {
    summary: "Returns the documentation of commands",
    differs: "summaries, notes and histories use Ferrite's own wording",
    complexity: "O(N) where N is the number of commands given",
    since: "7.0.0",
    arity: -2,
    needsLevel: BASE_LEVEL,
    flags: ["loading", "stale"],
    categories: ["connection"],
    arguments: [optional(multiple(arg("command-name", "string")))],
    tips: ["nondeterministic_output_order"],
    run: (context) => runDocs(context, table),
  });
}

/** Names nobody has are left out. */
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
