import type { RunnableCommand } from "../../../engine/commands/command.ts";
import { NO_WRITES } from "../../../engine/commands/scripting/script-flags.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import { readScript } from "../../../engine/state-machine/scripts/first-line.ts";
import type { ClientStream } from "../client/client-stream.ts";

/** Whether a request certainly changes no key, although it may go through the log. A script is judged by its declared flags. */
export function neverWrites(command: RunnableCommand, argv: Argv, client: ClientStream): boolean {
  if (command.kind !== "write" || command.flags.includes("readonly")) return true;
  // For example, SCRIPT LOAD changes no key, but all nodes have to run it.
  if (command.asRead === undefined) return !command.flags.includes("write");
  const { scripts } = client.host.view.replica;
  if (command.asRead(argv, { userId: 0, scripts, outlet: null }) !== null) return true;
  if (command.name !== "eval") return false;
  // This node may not have cached the script yet, so read the flags from its source.
  const script = readScript(argv.latin1(1));
  return typeof script !== "string" && ((script.flags ?? 0) & NO_WRITES) !== 0;
}
