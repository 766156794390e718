/**
 * `rename-command`. It affects only this node's clients and their scripts; the Raft log, ACL rules and the audit log use the original
 * names.
 */
import { UNSUPPORTED_COMMANDS } from "../../engine/commands/registry/unsupported-commands.ts";
import type { CommandTable } from "../../engine/commands/registry/table.ts";
import { didYouMean } from "../../config/did-you-mean.ts";
import type { RenamedCommand } from "../../config/node-config.ts";
import { RenamedWrites } from "../../cluster/replica/writes/renamed-writes.ts";
import type { WritePath } from "../../cluster/replica/write-path.ts";
import { encodeRenames } from "../../engine/state-machine/scripts/script-renames.ts";
import { sha1 } from "../../platform/os/sha1.ts";
import { StartError } from "./errors.ts";

export interface ClientCommands {
  readonly table: CommandTable;
  readonly writePath: WritePath;
}

/** Returns the table with the new names, and a write path that translates them back. */
export function clientCommands(
  table: CommandTable,
  path: WritePath,
  newNames: ReadonlyMap<string, string>,
): ClientCommands {
  if (newNames.size === 0) return { table, writePath: path };
  const ownNames = new Map([...newNames].map(([own, shown]) => [shown, own]));
  ownNames.delete("");
  return {
    table: table.renamed(newNames, encodeRenames(newNames, sha1)),
    writePath: new RenamedWrites(path, ownNames),
  };
}

/**
 * Maps original names to new ones. An empty name disables the command. @throws StartError WRONG_COMMAND, because a typo
 * would leave a command enabled
 */
export function namesForClients(
  table: CommandTable,
  renamed: readonly RenamedCommand[],
): ReadonlyMap<string, string> {
  const foreseen = new Set(UNSUPPORTED_COMMANDS.map(([name]) => name));
  const names = new Set(table.commands.map(({ name }) => name));
  const newNames = new Map<string, string>();
  for (const { from, to, source } of renamed) {
    const refuse = (why: string): StartError =>
      new StartError("WRONG_COMMAND", `${source}: rename-command ${from}: ${why}`);
    const own = from.toLowerCase();
    const shown = Buffer.from(to, "utf8").toString("latin1").toLowerCase();
    if (own.includes("|"))
      throw refuse("only a top-level command can be renamed; use ACL rules for subcommands");
    // A Redis command that this version lacks is unavailable anyway.
    if (!names.has(own) && foreseen.has(own)) continue;
    if (!names.delete(own)) throw refuse(`there is no such command${didYouMean(own, names)}`);
    if (names.has(shown)) throw refuse("another command has its new name");
    if (shown !== "") names.add(shown);
    newNames.set(own, shown);
  }
  return newNames;
}
