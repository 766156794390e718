import type { RunnableCommand, TransactionCommand } from "../command.ts";

/** Whether a script can give this command at all, whoever its user is. */
export function isForScripts(
  command: RunnableCommand,
): command is Exclude<RunnableCommand, TransactionCommand> {
  if (command.flags.includes("noscript") || command.tellsOfNode === true) return false;
  if (command.kind === "edge") return command.runInScript !== undefined;
  return command.kind !== "transaction";
}
