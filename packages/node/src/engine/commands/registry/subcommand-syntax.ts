/** Redis' words for a sub-command whose number of arguments its specification lets through and it does not take. */
import type { Argv } from "../../resp/argv.ts";
import { quotedArgument } from "./refusal.ts";

const QUOTED_MAX = 128;

/** "ERR unknown subcommand or wrong number of arguments for 'CREATE'. Try XGROUP HELP." */
export function subcommandSyntaxText(argv: Argv, container: string): string {
  const name = quotedArgument(argv, 1).slice(0, QUOTED_MAX);
  return `ERR unknown subcommand or wrong number of arguments for '${name}'. Try ${container} HELP.`;
}
