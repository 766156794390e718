import { BASE_LEVEL } from "../../feature-level.ts";
import { edge } from "../builders.ts";
import type { EdgeCommand } from "../command.ts";
import { secretsOfQuoted } from "../secret-arguments.ts";
import { replyRequestKeys } from "./request-keys.ts";
import type { TableView } from "./table-view.ts";

/** COMMAND GETKEYSANDFLAGS command [argument ...] */
export function commandGetkeysandflags(table: TableView): EdgeCommand {
  return edge("command|getkeysandflags", "server", {
    summary: "Returns the keys of a request and their access flags",
    complexity: "O(N) where N is the number of words of the request",
    since: "7.0.0",
    arity: -4,
    needsLevel: BASE_LEVEL,
    flags: ["loading", "stale"],
    categories: ["connection"],
    secretsOf: secretsOfQuoted(2),
    run: (context) => replyRequestKeys(context, table, { withFlags: true }),
  });
}
