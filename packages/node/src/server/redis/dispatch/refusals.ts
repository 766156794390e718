/** Decides whether a client may run a command now. Transactions and plain requests share these checks. */
import { dataLimitOf, mayFreeMemory } from "../../../config/max-memory.ts";
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import { isForScripts } from "../../../engine/commands/scripting/for-scripts.ts";
import type { ClientStream } from "../client/client-stream.ts";
import { NO_WRITES } from "../../../engine/commands/scripting/script-flags.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import { readScript } from "../../../engine/state-machine/scripts/first-line.ts";
import {
  freesMemory,
  isFull,
  KEYSPACE_FULL,
  OOM,
} from "../../../engine/commands/memory-refusals.ts";
import type { ConnectionHost } from "../client/connection-host.ts";
import { lateRedirection } from "./slot-routing.ts";

/** Returns an error if the client may not run this command now, and null otherwise. */
export function refusalFor(
  command: RunnableCommand,
  argv: Argv,
  client: ClientStream,
  followsWrite = false,
  database: number = client.database,
): string | null {
  const { host } = client;
  const denial =
    client.sentinel === null
      ? host.guard.refusal(command, argv, client, undefined, followsWrite, database)
      : host.sentinel.refusal(command, argv, client);
  if (denial !== null) return denial;
  const tooEarly = host.levels.refusal(command);
  if (tooEarly !== null) return tooEarly;
  const blocked = auditRefusal(command, client);
  if (blocked !== null) return blocked;
  return command.kind === "write" && command.flags.includes("denyoom") ? memoryRefusal(host) : null;
}

/** `refusalFor` for a command that was allowed under this ACL revision and has waited since. */
export function lateRefusal(
  command: RunnableCommand,
  argv: Argv,
  client: ClientStream,
  aclRevision: number,
): string | null {
  const isAsBefore = client.host.guard.users().revision === aclRevision;
  const refusal = isAsBefore ? null : refusalFor(command, argv, client);
  if (refusal !== null || !client.host.shards.isSharded) return refusal;
  return lateRedirection(client, command, argv);
}

/** Returns the error for a write that needs memory when `maxmemory` or the keyspace's capacity is reached, or null. */
export function memoryRefusal(host: ConnectionHost): string | null {
  return outOfMemory(host) ?? (isFull(host.replica.keyspace) ? KEYSPACE_FULL : null);
}

/** Like `memoryRefusal`, but checks only `maxmemory`. */
export function outOfMemory(host: ConnectionHost): string | null {
  const config = host.config();
  const limitBytes = dataLimitOf(config);
  if (limitBytes === 0) return null;
  const { replica } = host;
  const { keyspace, settings } = replica;
  if (keyspace.dataBytes + replica.searchIndexBytes() <= limitBytes) return null;
  const mayFree = mayFreeMemory(config, settings.current.maxMemoryPolicy);
  return mayFree && freesMemory(settings.current, keyspace) ? null : OOM;
}

export function runsScript(command: RunnableCommand): boolean {
  return command.kind === "write" && command.asRead !== undefined;
}

/**
 * Rejects audited commands while the audit log cannot be written (audit-on-failure block). Returns the error, or null.
 * A script's commands are known only when it runs on all nodes, which is too late to reject it for one node's
 * failure. So a script is judged by the commands that its user may run.
 */
export function auditRefusal(command: RunnableCommand, client: ClientStream): string | null {
  const { audit, audited, guard } = client.host;
  if (audited.has(command)) return audit.refusal();
  const refusal = runsScript(command) ? audit.refusal() : null;
  if (refusal === null) return null;
  const dangerous = [...audited].find((each) => isForScripts(each) && guard.mayGive(each, client));
  if (dangerous === undefined) return null;
  return `${refusal}, and so are scripts of a user who may run ${dangerous.name.toUpperCase().replace("|", " ")}`;
}

/** A RESP2 subscriber cannot distinguish replies from messages, so it may run only a few commands. */
export const FOR_SUBSCRIBERS: ReadonlySet<string> = new Set(
  "ping subscribe unsubscribe psubscribe punsubscribe ssubscribe sunsubscribe quit reset".split(
    " ",
  ),
);

/** Redis' error for all other commands. */
export function subscriberText({ name }: RunnableCommand): string {
  return (
    `ERR Can't execute '${name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in ` +
    "this context"
  );
}

/** Whether a request certainly changes no key, although it may go through the log. A script is judged by its declared flags. */
export function neverWrites(command: RunnableCommand, argv: Argv, client: ClientStream): boolean {
  if (command.kind !== "write" || command.flags.includes("readonly")) return true;
  // For example, SCRIPT LOAD changes no key, but all nodes have to run it.
  if (command.asRead === undefined) return !command.flags.includes("write");
  const { scripts } = client.host.replica;
  if (command.asRead(argv, { userId: 0, scripts, outlet: null }) !== null) return true;
  if (command.name !== "eval") return false;
  // This node may not have cached the script yet, so read the flags from its source.
  const script = readScript(argv.latin1(1));
  return typeof script !== "string" && ((script.flags ?? 0) & NO_WRITES) !== 0;
}
