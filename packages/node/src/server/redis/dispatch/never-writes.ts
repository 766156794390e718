import type { RunnableCommand } from "../../../engine/commands/command.ts";
import { NO_WRITES } from "../../../engine/commands/scripting/script-flags.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import { readScript } from "../../../engine/state-machine/scripts/first-line.ts";
import type { ClientStream } from "../client/client-stream.ts";

/** Whether a request changes no key for sure, though it may need its place in the log: of scripts, what they say of themselves counts. */
export function neverWrites(command: RunnableCommand, argv: Argv, client: ClientStream): boolean {
  if (command.kind !== "write" || command.flags.includes("readonly")) return true;
  // Not so SCRIPT LOAD, which all nodes have to run.
  if (command.asRead === undefined) return !command.flags.includes("write");
  const { scripts } = client.host.view.replica;
  if (command.asRead(argv, { userId: 0, scripts, outlet: null }) !== null) return true;
  if (command.name !== "eval") return false;
  // This node may not have met it yet.
  const script = readScript(argv.latin1(1));
  return typeof script !== "string" && ((script.flags ?? 0) & NO_WRITES) !== 0;
}
