/**
 * Checks a large request by its first arguments, so that memory for the rest is used only if the client may run the command.
 * Errors have the same precedence as for complete requests: unknown command, wrong arity, permission denied.
 */
import { acceptsCount, wrongArityText } from "../../../engine/commands/registry/refusal.ts";
import type { CommandSpec } from "../../../engine/commands/command.ts";
import type { CommandTable } from "../../../engine/commands/registry/table.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import type { RequestGate } from "../../../engine/resp/decoder.ts";

export class UnreadRequestGate implements RequestGate {
  readonly #table: CommandTable;
  readonly #nameRefusal: (command: CommandSpec) => string | null;

  /** `nameRefusal` returns an error if the client may not run the command with any arguments, and null otherwise. */
  constructor(table: CommandTable, nameRefusal: (command: CommandSpec) => string | null) {
    this.#table = table;
    this.#nameRefusal = nameRefusal;
  }

  evaluate(argv: Argv, argumentCount: number): string | null {
    const command = this.#table.resolve(argv);
    if (command === null) return this.#table.refusal(argv);
    // The subcommand's name has not arrived in full, so it is longer than any valid one.
    if (argv.count === 1 && argumentCount > 1 && this.#isContainer(command)) {
      return `ERR unknown subcommand. Try ${command.name.toUpperCase()} HELP.`;
    }
    if (!acceptsCount(command.arity, argumentCount)) return wrongArityText(command);
    return this.#nameRefusal(command);
  }

  /** Also true for the command that a container runs without a subcommand, which has the same name. */
  #isContainer(command: CommandSpec): boolean {
    return this.#table.byName(command.name)?.kind === "container";
  }
}
