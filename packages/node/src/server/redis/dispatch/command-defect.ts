/** Handles an exception in a command that runs locally. If it stopped the node, the client would retry and stop the next one. */
import { KeyspaceError } from "@ferrite/storage";
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import type { ClientStream } from "../client/client-stream.ts";

/** The log message, which writes use too. */
export const COMMAND_THREW = "a command threw: this is a defect, please report it";

/** Closes the connection, because part of the reply may have been sent. Rethrows if the node's state can no longer be trusted. */
export function commandThrew(client: ClientStream, command: RunnableCommand, error: unknown): void {
  const isDamage = error instanceof KeyspaceError && error.isOfThisNode;
  if (isDamage || mayChangeNode(command)) throw error;
  client.host.logger.error({ command: command.name, client: client.id, err: error }, COMMAND_THREW);
  client.breakOff();
}

/** A partly applied setting, rule or subscription would make the node serve other clients incorrectly. */
function mayChangeNode({ kind, group, flags }: RunnableCommand): boolean {
  if (kind !== "edge") return false;
  return flags.includes("admin") || (group !== "connection" && group !== "server");
}
