/** What has to be in the audit trail does not run while that can not be written (audit-on-failure block). */
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import { isForScripts } from "../../../engine/commands/scripting/for-scripts.ts";
import type { ClientStream } from "../client/client-stream.ts";

export function runsScript(command: RunnableCommand): boolean {
  return command.kind === "write" && command.asRead !== undefined;
}

/**
 * The error, or null. What a script gives is known only while it runs on all nodes, which is too late to refuse it for the trouble of
 * one: it is judged by what its user may give.
 */
export function trailRefusal(command: RunnableCommand, client: ClientStream): string | null {
  const { audit, audited, guard } = client.host;
  if (audited.has(command)) return audit.refusal();
  const refusal = runsScript(command) ? audit.refusal() : null;
  if (refusal === null) return null;
  const dangerous = [...audited].find((each) => isForScripts(each) && guard.mayGive(each, client));
  if (dangerous === undefined) return null;
  return `${refusal}, and so are scripts of a user who may run ${dangerous.name.toUpperCase()}`;
}
