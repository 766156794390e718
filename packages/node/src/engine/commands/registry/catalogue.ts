/** The command table as the ACL engine sees it: names, categories and a dense number for each. */
import type { CommandCatalogue, CommandEntry } from "@ferrite/acl";
import { ACL_CATEGORIES, type CommandSpec } from "../command.ts";
import { UNSUPPORTED_COMMANDS, type UnsupportedCommand } from "./unsupported-commands.ts";
import type { CommandTable } from "./table.ts";

/** A catalogue that also maps a command to its number. */
export interface NumberedCatalogue extends CommandCatalogue {
  idOf(command: CommandSpec): number;
}

/**
 * Numbers every command and subcommand, including the Redis commands that Ferrite lacks, because ACL rules may name
 * them. A container shares its number with its form without a subcommand.
 */
export function commandCatalogue(table: CommandTable): NumberedCatalogue {
  const ids = new Map<CommandSpec, number>();
  const byName = new Map<string, CommandEntry>();
  const enter = (entry: Omit<CommandEntry, "id">): CommandEntry => {
    const numbered: CommandEntry = { id: byName.size, ...entry };
    byName.set(entry.name, numbered);
    return numbered;
  };
  const number = (spec: CommandSpec, subcommands: readonly CommandEntry[]): CommandEntry => {
    const { name, categories, flags } = spec;
    const isNoAuth = flags.includes("no_auth");
    const { needsLevel = 0 } = spec;
    const entry = enter({ name, categories, subcommands, isNoAuth, needsLevel });
    ids.set(spec, entry.id);
    return entry;
  };
  const foresee = ([name, categories, , needsLevel = 0]: UnsupportedCommand): CommandEntry =>
    enter({
      name,
      categories: categories.split(" "),
      subcommands: unsupportedSubcommandsOf(name).map(foresee),
      needsLevel,
      isNoAuth: false,
      isForeseen: true,
    });
  const commands = table.commands.map((spec) => {
    if (spec.kind !== "container") return number(spec, []);
    const subcommands = [
      ...spec.subcommands.map((subcommand) => number(subcommand, [])),
      ...unsupportedSubcommandsOf(spec.name).map(foresee),
    ];
    const entry = number(spec, subcommands);
    if (spec.bare !== undefined) ids.set(spec.bare, entry.id);
    return entry;
  });
  for (const command of UNSUPPORTED_COMMANDS) {
    if (!command[0].includes("|")) commands.push(foresee(command));
  }
  return {
    size: byName.size,
    commands,
    categories: ACL_CATEGORIES,
    find: (name) => byName.get(name.toLowerCase()),
    idOf: (command) => {
      const id = ids.get(command);
      if (id === undefined) throw new Error(`invariant: ${command.name} is not in the table`);
      return id;
    },
  };
}

function unsupportedSubcommandsOf(container: string): readonly UnsupportedCommand[] {
  return UNSUPPORTED_COMMANDS.filter(([name]) => name.startsWith(`${container}|`));
}
