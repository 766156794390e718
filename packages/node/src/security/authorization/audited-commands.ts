/** Selects the commands that are audited on every call: those in the @dangerous and @admin categories. */
import type { RunnableCommand } from "../../engine/commands/command.ts";
import type { CommandTable } from "../../engine/commands/registry/table.ts";

/** Exempt commands. They have more detailed audit events of their own, or monitoring tools poll them every few seconds. */
const NOT_BY_CATEGORY: ReadonlySet<string> = new Set([
  "acl|setuser",
  "acl|deluser",
  "acl|load",
  "config|set",
  "hotkeys|get",
  "info",
  "lastsave",
  "latency|histogram",
  "latency|latest",
  "replconf",
  "role",
  "slowlog|get",
  "slowlog|len",
  // Each call would create a record for the next call to return, so a client that follows the audit log would read its own calls.
  "ferrite.audit|follow",
  "ferrite.audit|recent",
  "ferrite.audit|since",
  "ferrite.audit|status",
  "ferrite.atrest|rewrap",
  "ferrite.atrest|rotate",
  "ferrite.atrest|status",
  // Only the start of a backup is recorded, however many parts the client reads.
  "ferrite.backup|read",
  "ferrite.backup|stored",
  "ferrite.backup|end",
  "ferrite.backup|log",
]);

export function auditedCommands(table: CommandTable): ReadonlySet<RunnableCommand> {
  const all = table.commands.flatMap((spec) =>
    spec.kind === "container" ? spec.subcommands : [spec],
  );
  return new Set(
    all.filter(
      ({ categories, name }) =>
        (categories.includes("dangerous") || categories.includes("admin")) &&
        !NOT_BY_CATEGORY.has(name),
    ),
  );
}
