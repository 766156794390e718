/**
 * Hides commands above the cluster's feature level from scripts. Members of the previous release and replayed logs do not know those commands, and a script must behave
 * identically on every node.
 */
import type { CommandSpec, RunnableCommand, WriteCommand } from "../../commands/command.ts";
import type { Argv } from "../../resp/argv.ts";
import type { WriteLookup } from "../write-client.ts";

export class CommandsOfLevel implements WriteLookup {
  readonly #commands: WriteLookup;
  readonly #level: () => number;

  /** `level` returns the cluster's feature level at the entry being applied. */
  constructor(commands: WriteLookup, level: () => number) {
    this.#commands = commands;
    this.#level = level;
  }

  lookup(argv: Argv): RunnableCommand | null {
    return this.#known(this.#commands.lookup(argv));
  }

  lookupWrite(argv: Argv): WriteCommand | null {
    return this.#known(this.#commands.lookupWrite(argv));
  }

  resolve(argv: Argv): CommandSpec | null {
    return this.#known(this.#commands.resolve(argv));
  }

  #known<Command extends CommandSpec>(command: Command | null): Command | null {
    return (command?.needsLevel ?? 0) > this.#level() ? null : command;
  }
}
