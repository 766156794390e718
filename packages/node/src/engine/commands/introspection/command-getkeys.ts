import { BASE_LEVEL } from "../../feature-level.ts";
import { edge } from "../builders.ts";
import type { EdgeCommand } from "../command.ts";
import { secretsOfQuoted } from "../secret-arguments.ts";
import { replyRequestKeys } from "./request-keys.ts";
import type { TableView } from "./table-view.ts";

/** COMMAND GETKEYS command [argument ...] */
export function commandGetkeys(table: TableView): EdgeCommand {
  return edge("command|getkeys", "server", {
    summary: "Finds the keys of a request",
    complexity: "O(N) where N is the number of words of the request",
    since: "2.8.13",
    arity: -4,
    needsLevel: BASE_LEVEL,
    flags: ["loading", "stale"],
    categories: ["connection"],
    secretsOf: secretsOfQuoted(2),
    run: (context) => replyRequestKeys(context, table, { withFlags: false }),
  });
}
