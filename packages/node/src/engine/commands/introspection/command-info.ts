import { BASE_LEVEL } from "../../feature-level.ts";
import { arg, edge, multiple, optional } from "../builders.ts";
import type { EdgeCommand, EdgeContext } from "../command.ts";
import { replyAllInfo, replyInfo } from "./reply-info.ts";
import type { TableView } from "./table-view.ts";

/** COMMAND INFO [command-name ...] */
export function commandInfo(table: TableView): EdgeCommand {
  return edge("command|info", "server", {
    summary: "Returns information about commands",
    complexity: "O(N) where N is the number of commands given",
    since: "2.8.13",
    arity: -2,
    needsLevel: BASE_LEVEL,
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
