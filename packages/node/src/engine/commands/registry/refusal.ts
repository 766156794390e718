/**
 * Error texts for unknown commands and wrong argument counts, byte for byte as in Redis. For a Redis command that
 * Ferrite lacks, the text starts the same way and continues with the reason.
 */
import type { Argv } from "../../resp/argv.ts";
import type { CommandSpec } from "../command.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import {
  UNSUPPORTED_COMMANDS,
  UNSUPPORTED_OPTIONS,
  UNSUPPORTED_PREFIXES,
} from "./unsupported-commands.ts";

/** The most bytes of a request that an error quotes. */
const QUOTED_BYTES_MAX = 128;

const REASONS = new Map(UNSUPPORTED_COMMANDS.map(([name, , reason]) => [name, reason]));

/** "ERR unknown command 'foo', with args beginning with: 'a' 'b' " */
export function unknownCommandText(argv: Argv): string {
  const name = argv.count === 0 ? "" : quotable(argv, 0, QUOTED_BYTES_MAX);
  const reason =
    REASONS.get(name.toLowerCase()) ??
    UNSUPPORTED_PREFIXES.find(([prefix]) => name.toUpperCase().startsWith(prefix))?.[1];
  if (reason !== undefined) return `ERR unknown command '${name}': ${reason}`;
  if (argv.count <= 1) return `ERR unknown command '${name}'`;
  let beginning = "";
  for (let index = 1; index < argv.count && beginning.length < QUOTED_BYTES_MAX; index++) {
    beginning += `'${quotable(argv, index, QUOTED_BYTES_MAX - beginning.length)}' `;
  }
  return `ERR unknown command '${name}', with args beginning with: ${beginning}`;
}

/** "ERR unknown subcommand 'x'. Try CLIENT HELP." */
export function unknownSubcommandText(argv: Argv): string {
  const container = quotable(argv, 0, QUOTED_BYTES_MAX).replace(/[a-z]/g, (letter) =>
    letter.toUpperCase(),
  );
  const name = quotable(argv, 1, QUOTED_BYTES_MAX);
  const reason = REASONS.get(`${container}|${name}`.toLowerCase());
  const advice = reason === undefined ? `. Try ${container} HELP.` : `: ${reason}`;
  return `ERR unknown subcommand '${name}'${advice}`;
}

/** The syntax error of a command in `UNSUPPORTED_OPTIONS`. It names such an option if the request has one. */
export function syntaxErrorText(argv: Argv, command: string): string {
  const [options, reason] = UNSUPPORTED_OPTIONS[command];
  for (let index = 1; index < argv.count; index++) {
    const option = options.split(" ").find((name) => argv.isWord(index, name));
    if (option !== undefined)
      return `${SYNTAX_ERROR}: ${command} ${option} is not supported; ${reason}`;
  }
  return SYNTAX_ERROR;
}

/** "ERR wrong number of arguments for 'client|kill' command" */
export function wrongArityText(
  command: Pick<CommandSpec, "name"> & Partial<Pick<CommandSpec, "group">>,
): string {
  const { name, group } = command;
  // Redis implements vector sets as a module, which registers upper-case names.
  const shown = group === "vector-set" ? name.toUpperCase() : name;
  return `ERR wrong number of arguments for '${shown}' command`;
}

/** An argument as an error message quotes it. */
export function quotedArgument(argv: Argv, index: number): string {
  return asCString(argv.latin1(index));
}

/** Redis formats quoted text as a C string, which ends at a zero byte. */
export function asCString(text: string): string {
  const zero = text.indexOf("\0");
  return zero < 0 ? text : text.slice(0, zero);
}

export function quotable(argv: Argv, index: number, bytesMax: number): string {
  const start = argv.starts[index];
  const end = Math.min(argv.ends[index], start + bytesMax);
  return asCString(argv.buffer.toString("latin1", start, end));
}

/** A positive arity is exact and a negative one is a minimum. The command name counts as an argument. */
export function acceptsCount(arity: number, count: number): boolean {
  return arity >= 0 ? count === arity : count >= -arity;
}

const QUOTED_MAX = 128;

/** "ERR unknown subcommand or wrong number of arguments for 'CREATE'. Try XGROUP HELP." */
export function subcommandSyntaxText(argv: Argv, container: string): string {
  const name = quotedArgument(argv, 1).slice(0, QUOTED_MAX);
  return `ERR unknown subcommand or wrong number of arguments for '${name}'. Try ${container} HELP.`;
}
