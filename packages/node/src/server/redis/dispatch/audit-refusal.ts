/** Rejects audited commands while the audit log cannot be written (audit-on-failure block). */
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import { isForScripts } from "../../../engine/commands/scripting/for-scripts.ts";
import type { ClientStream } from "../client/client-stream.ts";

export function runsScript(command: RunnableCommand): boolean {
  return command.kind === "write" && command.asRead !== undefined;
}

/**
 * Returns the error, or null. A script's commands are known only when it runs on all nodes, which is too late to reject it for one node's
 * failure. So a script is judged by the commands that its user may run.
 */
export function auditRefusal(command: RunnableCommand, client: ClientStream): string | null {
  const { audit, audited, guard } = client.host;
  if (audited.has(command)) return audit.refusal();
  const refusal = runsScript(command) ? audit.refusal() : null;
  if (refusal === null) return null;
  const dangerous = [...audited].find((each) => isForScripts(each) && guard.mayGive(each, client));
  if (dangerous === undefined) return null;
  return `${refusal}, and so are scripts of a user who may run ${dangerous.name.toUpperCase()}`;
}
