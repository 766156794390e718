import { BASE_LEVEL } from "../../feature-level.ts";
import { edge } from "../builders.ts";
import type { EdgeCommand } from "../command.ts";
import type { TableView } from "./table-view.ts";

/** COMMAND COUNT: containers count once. */
export function commandCount(table: TableView): EdgeCommand {
  return edge("command|count", "server", {
    summary: "Returns the number of commands",
    complexity: "O(1)",
    since: "2.8.13",
    arity: 2,
    needsLevel: BASE_LEVEL,
    flags: ["loading", "stale"],
    categories: ["connection"],
    run: ({ reply }) => reply.integer(table.commands.length),
  });
}
