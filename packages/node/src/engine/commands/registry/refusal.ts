/**
 * What a client is told when its request names no command, byte for byte as Redis 7.0 says it. Where Redis has one, it begins in the
 * same way and goes on with what to do here.
 */
import type { Argv } from "../../resp/argv.ts";
import type { CommandSpec } from "../command.ts";
import { FORESEEN_COMMANDS } from "./foreseen-commands.ts";

/** Bytes of the client's own words that an error repeats. */
const QUOTED_BYTES_MAX = 128;

const ONLY_BASIC_SEARCH =
  "the search commands of Ferrite are FT.CREATE, FT.SEARCH, FT.INFO, FT.DROPINDEX and FT._LIST";
const REASONS = new Map(FORESEEN_COMMANDS.map(([name, , reason]) => [name, reason]));

/** "ERR unknown command 'foo', with args beginning with: 'a' 'b' " */
export function unknownCommandText(argv: Argv): string {
  const name = argv.count === 0 ? "" : quotable(argv, 0, QUOTED_BYTES_MAX);
  const reason = REASONS.get(name.toLowerCase());
  if (reason !== undefined) return `ERR unknown command '${name}': ${reason}`;
  if (name.toLowerCase().startsWith("ft."))
    return `ERR unknown command '${name}': ${ONLY_BASIC_SEARCH}`;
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

/** "ERR wrong number of arguments for 'client|kill' command" */
export function wrongArityText(
  command: Pick<CommandSpec, "name"> & Partial<Pick<CommandSpec, "group">>,
): string {
  const { name, group } = command;
  // Redis has these from a module of its own, which names them so.
  const shown = group === "vector-set" ? name.toUpperCase() : name;
  return `ERR wrong number of arguments for '${shown}' command`;
}

/** An argument as an error repeats it. */
export function quotedArgument(argv: Argv, index: number): string {
  return asCString(argv.latin1(index));
}

/** Redis prints what it repeats as a C string, which ends at a zero byte. */
export function asCString(text: string): string {
  const zero = text.indexOf("\0");
  return zero < 0 ? text : text.slice(0, zero);
}

/** An argument as far as it may be repeated. */
function quotable(argv: Argv, index: number, bytesMax: number): string {
  const start = argv.starts[index];
  const end = Math.min(argv.ends[index], start + bytesMax);
  return asCString(argv.buffer.toString("latin1", start, end));
}

/** Redis' arity: exact when positive, at least when negative; the name counts. */
export function acceptsCount(arity: number, count: number): boolean {
  return arity >= 0 ? count === arity : count >= -arity;
}

/** Redis' words for a sub-command whose number of arguments its specification lets through and it does not take. */
const QUOTED_MAX = 128;

/** "ERR unknown subcommand or wrong number of arguments for 'CREATE'. Try XGROUP HELP." */
export function subcommandSyntaxText(argv: Argv, container: string): string {
  const name = quotedArgument(argv, 1).slice(0, QUOTED_MAX);
  return `ERR unknown subcommand or wrong number of arguments for '${name}'. Try ${container} HELP.`;
}
