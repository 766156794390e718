/** `rename-command`: what clients of this node call its commands. Only they are concerned: log, rules and trail keep the names. */
import { FORESEEN_COMMANDS } from "../../engine/commands/registry/foreseen-commands.ts";
import type { CommandTable } from "../../engine/commands/registry/table.ts";
import { didYouMean } from "../../config/did-you-mean.ts";
import type { RenamedCommand } from "../../config/node-config.ts";
import { RenamedWrites } from "../../cluster/replica/writes/renamed-writes.ts";
import type { WritePath } from "../../cluster/replica/write-path.ts";
import { StartError } from "./errors.ts";

export interface ClientCommands {
  readonly table: CommandTable;
  readonly writePath: WritePath;
}

/** The commands as clients call them; `path` takes them by their own names. */
export function clientCommands(
  table: CommandTable,
  path: WritePath,
  newNames: ReadonlyMap<string, string>,
): ClientCommands {
  if (newNames.size === 0) return { table, writePath: path };
  const ownNames = new Map([...newNames].map(([own, shown]) => [shown, own]));
  ownNames.delete("");
  return { table: table.renamed(newNames), writePath: new RenamedWrites(path, ownNames) };
}

/**
 * What clients call commands by, by their own names; empty where nobody may call them.
 * @throws StartError WRONG_COMMAND that names the line: one that is mistyped would leave a command open that was to be closed
 */
export function namesForClients(
  table: CommandTable,
  renamed: readonly RenamedCommand[],
): ReadonlyMap<string, string> {
  const foreseen = new Set(FORESEEN_COMMANDS.map(([name]) => name));
  const names = new Set(table.commands.map(({ name }) => name));
  const newNames = new Map<string, string>();
  for (const { from, to, source } of renamed) {
    const refuse = (why: string): StartError =>
      new StartError("WRONG_COMMAND", `${source}: rename-command ${from}: ${why}`);
    const own = from.toLowerCase();
    const shown = Buffer.from(to, "utf8").toString("latin1").toLowerCase();
    if (own.includes("|"))
      throw refuse("only a top-level command can be renamed; use ACL rules for subcommands");
    // One that Redis has and this version does not can not be called by any name.
    if (!names.has(own) && foreseen.has(own)) continue;
    if (!names.delete(own)) throw refuse(`there is no such command${didYouMean(own, names)}`);
    if (names.has(shown)) throw refuse("another command has its new name");
    if (shown !== "") names.add(shown);
    newNames.set(own, shown);
  }
  return newNames;
}
