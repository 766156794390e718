import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { secretsOfQuoted } from "../secret-arguments.ts";
import { replyRequestKeys } from "./request-keys.ts";
import type { TableView } from "./table-view.ts";

/** COMMAND GETKEYSANDFLAGS command [argument ...] */
export function commandGetkeysandflags(table: TableView): EdgeCommand {
  return {
    kind: "edge",
    name: "command|getkeysandflags",
    summary: "Returns the keys of a request and their access flags",
    complexity: "O(N) where N is the number of words of the request",
    since: "7.0.0",
    group: "server",
    arity: -4,
    needsLevel: BASE_LEVEL,
    flags: ["loading", "stale"],
    categories: ["slow", "connection"],
    keySpecs: [],
    arguments: [],
    secretsOf: secretsOfQuoted(2),
    run: (context) => replyRequestKeys(context, table, { withFlags: true }),
  };
}
