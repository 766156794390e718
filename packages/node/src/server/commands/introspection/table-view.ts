/** The part of the command table that COMMAND uses. */
import type { Argv } from "../../../engine/resp/argv.ts";
import type { CommandSpec } from "../../../engine/commands/command.ts";

export interface TableView {
  /** The top-level commands, sorted by name. */
  readonly commands: readonly CommandSpec[];
  /** Looks a command up by its full name, ignoring case. */
  byName(name: string): CommandSpec | null;
  /** Returns a request's command without checking its arity. */
  resolve(argv: Argv): CommandSpec | null;
}
