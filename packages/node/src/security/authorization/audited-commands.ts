/** Selects the commands that are audited on every call: those in the @dangerous and @admin categories. */
import type { RunnableCommand } from "../../engine/commands/command.ts";
import type { CommandTable } from "../../engine/commands/registry/table.ts";

export function auditedCommands(table: CommandTable): ReadonlySet<RunnableCommand> {
  const all = table.commands.flatMap((spec) =>
    spec.kind === "container" ? spec.subcommands : [spec],
  );
  return new Set(
    all.filter(
      ({ categories, skipsAudit }) =>
        (categories.includes("dangerous") || categories.includes("admin")) && skipsAudit !== true,
    ),
  );
}
