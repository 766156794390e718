/** Connection options of the `audit` commands. `--user` is a search filter there, so the login name is `--login`. */
import type { Command } from "commander";
import { withConnection, type ConnectionFlags } from "../connection/connection-options.ts";

export interface NodeFlags extends Omit<ConnectionFlags, "user"> {
  readonly login?: string;
}

const SAME_PASSWORD = "The same password is used on every node.";

export function withNode(command: Command): Command {
  const jsonHelp = "print the records as stored, one JSON object per line";
  return withConnection(command, "--login", jsonHelp).addHelpText("after", SAME_PASSWORD);
}

/** Replaces the `--user` filter, so that it is never used as a login name. */
export function connectionFlags(flags: NodeFlags): ConnectionFlags {
  return { ...flags, user: flags.login };
}
