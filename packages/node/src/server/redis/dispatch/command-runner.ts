/**
 * Runs reads and edge commands (node-local commands such as PING or CLIENT, which never enter the log) and updates the
 * statistics. The dispatcher and pipeline decide when a command runs. Whether it may run is checked here, so that
 * transactions and plain requests share the checks.
 */
import { auditClient } from "../../../security/audit/audit-client.ts";
import { dangerousCommand, dangerousCommandFailed } from "../../../security/audit/events.ts";
import type {
  EdgeCommand,
  ReadCommand,
  ReadRun,
  RunnableCommand,
} from "../../../engine/commands/command.ts";
import type { LaterContext, LateAnswer, NodeCommand } from "../../commands/edge-command.ts";
import {
  freesMemory,
  isFull,
  KEYSPACE_FULL,
  OOM,
} from "../../../engine/commands/memory-refusals.ts";
import type { Unblock } from "../../../security/client/client-view.ts";
import type { DiskWait } from "../../../engine/commands/views/cold-keys.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import type { Reply } from "../../../engine/resp/reply.ts";
import type { ClientStream } from "../client/client-stream.ts";
import { commandThrew } from "./command-defect.ts";
import type { ConnectionHost } from "../client/connection-host.ts";
import type { ServerView } from "../../commands/server-view.ts";
import { auditRefusal } from "./audit-refusal.ts";
import { lateRedirection } from "./slot-routing.ts";

/** An edge command's view of its connection. Each connection reuses one instance for all commands. */
export class ConnectionContext implements LaterContext {
  readonly client: ClientStream;
  readonly server: ServerView;
  argv!: Argv;
  command!: RunnableCommand;
  answersNow = false;
  /** Whether `perform` is still inside the edge command. */
  isRunning = false;
  /** Set if `command` is a write that changes nothing in this call, and therefore runs as a read. */
  asRead: ReadRun | null = null;
  /** Set while a request is dispatched that is dispatched again if it lacks a cold value. */
  wait: DiskWait | null = null;

  constructor(client: ClientStream, server: ServerView) {
    this.client = client;
    this.server = server;
  }

  /** Changes while CLIENT REPLY ON or RESET runs. */
  get reply(): Reply {
    return this.client.currentReply;
  }

  /** An error in the deferred reply counts as a failed call, like an immediate one. */
  defer(onGone: () => void, unblock?: Unblock): { resume(): void } {
    const { client, command } = this;
    const waiting = client.deferCommand(onGone, unblock);
    const errorsBefore = client.errorCount;
    return {
      resume: () => {
        if (!this.isRunning && client.errorCount !== errorsBefore) countFailure(client, command);
        waiting.resume();
      },
    };
  }

  answerLater(sizeBytes?: number): LateAnswer {
    return this.client.answerLater(sizeBytes);
  }
}

/** Edge commands that neither affect nor stall later commands of their connection, so later writes need not wait for them. */
const HARMLESS_EDGE_COMMANDS: ReadonlySet<string> = new Set([
  "ping",
  "echo",
  "time",
  "publish",
  "spublish",
]);

/** Whether an edge command reads replicated state, and so needs the same consistency as a read. */
export function isConfirmed(command: RunnableCommand): boolean {
  return (
    command.kind === "edge" && command.answersLater === undefined && command.isConfirmed === true
  );
}

export function letsWritesPass(command: RunnableCommand): boolean {
  return command.kind === "read" || HARMLESS_EDGE_COMMANDS.has(command.name);
}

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
  if (refusal !== null || !client.host.view.shards.isSharded) return refusal;
  return lateRedirection(client, command, argv);
}

/** Returns the error for a write that needs memory when `maxmemory` or the keyspace's capacity is reached, or null. */
export function memoryRefusal(host: ConnectionHost): string | null {
  return outOfMemory(host) ?? (isFull(host.view.replica.keyspace) ? KEYSPACE_FULL : null);
}

/** Like `memoryRefusal`, but checks only `maxmemory`. */
export function outOfMemory(host: ConnectionHost): string | null {
  const { maxMemoryBytes } = host.config();
  if (maxMemoryBytes === 0) return null;
  const { replica } = host.view;
  const { keyspace, settings } = replica;
  if (keyspace.dataBytes + replica.searchIndexBytes() <= maxMemoryBytes) return null;
  return freesMemory(settings.current, keyspace) ? null : OOM;
}

/** Runs a read or edge command now. `asRead` is set for a write that changes nothing in this call. */
export function runCommand(
  context: ConnectionContext,
  command: RunnableCommand,
  argv: Argv,
  asRead: ReadRun | null = null,
): void {
  const { client } = context;
  const { wait } = context;
  const isNew = wait === null || client.repeats.isNew();
  if (isNew) countCommand(client, command);
  context.argv = argv;
  context.command = command;
  context.asRead = asRead;
  client.nextReply();
  if (command.kind !== "read" && asRead === null) perform(client.host, context);
  else if (wait === null) runRead(client.host, context, true);
  else attemptRead(context, wait, isNew);
  context.asRead = null;
  if (wait?.hasMissed === true) return;
  if (client.tracking !== null) client.host.tracking.ended(client, command);
  client.flushWhenLarge();
}

/** Counts a command that was allowed to run, locally or through the log. */
export function countCommand(client: ClientStream, command: RunnableCommand): void {
  client.lastCommand = command;
  countRun(client, command);
}

/** Counts and audits a command, including one inside a transaction or script. */
export function countRun(client: ClientStream, command: RunnableCommand): void {
  const { host } = client;
  host.view.counters.commandsProcessed++;
  client.commandCount++;
  if (host.audited.has(command)) {
    host.audit.record(dangerousCommand(auditClient(client), { command: command.name }));
  }
}

/** Counts the failure of a command that has just replied with an error. */
export function countFailure(client: ClientStream, command: RunnableCommand): void {
  client.host.statistics.of(command).failedCalls++;
  recordFailure(client, command);
}

/** Adds the failure of an audited command to the audit log. `code` defaults to that of the client's last error reply. */
export function recordFailure(
  client: ClientStream,
  command: RunnableCommand,
  code: string = client.lastErrorCode,
): void {
  const { audit, audited } = client.host;
  if (!audited.has(command)) return;
  audit.record(dangerousCommandFailed(auditClient(client), { command: command.name, code }));
}

function attemptRead(context: ConnectionContext, wait: DiskWait, isNew: boolean): void {
  const { host } = context.client;
  const { lookups } = host;
  const { hits, misses } = lookups;
  wait.begin();
  runRead(host, context, isNew);
  wait.end();
  if (!wait.hasMissed) return;
  lookups.hits = hits;
  lookups.misses = misses;
}

function runRead(host: ConnectionHost, context: ConnectionContext, isNew: boolean): void {
  // Only session reads need this check: a linearizable read was just confirmed, and a local read accepts any state.
  const isOfSession = context.client.consistency === "session";
  const refusal = isOfSession ? host.writePath.readRefusal() : null;
  if (refusal === null) return perform(host, context, context.client.readsAtMs, isNew);
  host.statistics.of(context.command).rejectedCalls++;
  context.reply.error(refusal);
  recordFailure(context.client, context.command);
}

/** `atMs` fixes the time at which a read runs, as in a transaction. `isNew` is false if an earlier attempt has counted the command. */
export function perform(
  host: ConnectionHost,
  context: ConnectionContext,
  atMs?: number,
  isNew = true,
): void {
  const { watch } = host;
  const { client, argv } = context;
  const command = context.command as ReadCommand | EdgeCommand;
  const read = command.kind === "edge" ? null : (context.asRead ?? command);
  let counts = host.statistics.of(command);
  const errorsBefore = client.errorCount;
  const isTimed = watch.times(counts, argv.ends[argv.count - 1] - argv.starts[0]);
  if (isNew) counts.calls++;
  const startedMs = isTimed ? watch.begin(client) : 0;
  context.isRunning = read === null;
  try {
    if (read === null) (command as NodeCommand).run(context);
    else host.writePath.runRead(read, argv, context.reply, client, atMs);
  } catch (error) {
    commandThrew(client, command, error);
  }
  context.isRunning = false;
  // CONFIG RESETSTAT replaces the counters, and counts as their first call.
  if (read === null && counts !== host.statistics.of(command)) {
    counts = host.statistics.of(command);
    counts.calls++;
  }
  // No command lets another connection decode before it returns, so the arguments are still valid.
  if (isTimed) {
    const runsAgain = context.wait?.hasMissed === true;
    host.turns.reach(runsAgain ? performance.now() : watch.ran(command, argv, client, startedMs));
  }
  if (watch.monitors.count > 0 && isNew) watch.show(command, argv, client);
  if (client.tracking !== null) host.tracking.ran(client, command, argv);
  if (client.errorCount !== errorsBefore) countFailure(client, command);
}
