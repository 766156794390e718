/** Redis' words for a sub-command of PUBSUB with too many arguments. */
import type { Argv } from "../../resp/argv.ts";
import { quotedArgument } from "../registry/refusal.ts";

export function wrongCountText(argv: Argv): string {
  return `ERR unknown subcommand or wrong number of arguments for '${quotedArgument(argv, 1)}'. Try PUBSUB HELP.`;
}
