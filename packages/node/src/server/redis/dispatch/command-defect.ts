/** What becomes of a command that throws where it is asked. A client whose node has stopped for it would give it to the next one. */
import { KeyspaceError } from "@ferrite/storage";
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import type { ClientStream } from "../client/client-stream.ts";

/** In the log, also of writes. */
export const COMMAND_THREW = "a command threw: this is a defect, please report it";

/** Its client loses the connection, as a part of the answer may be out. @throws `error`, where the node can not be trusted behind it */
export function commandThrew(client: ClientStream, command: RunnableCommand, error: unknown): void {
  const isDamage = error instanceof KeyspaceError && error.isOfThisNode;
  if (isDamage || mayChangeNode(command)) throw error;
  client.host.logger.error({ command: command.name, client: client.id, err: error }, COMMAND_THREW);
  client.breakOff();
}

/** With half of a setting, of a rule or of a subscription it would serve others wrongly. */
function mayChangeNode({ kind, group, flags }: RunnableCommand): boolean {
  if (kind !== "edge") return false;
  return flags.includes("admin") || (group !== "connection" && group !== "server");
}
