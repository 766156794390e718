/**
 * Runs reads and edge commands for a client and keeps the counts. When one runs is decided by the dispatcher and the
 * pipeline; what may run is checked here, so that transactions and access rules have one place to stand.
 */
import { auditClient } from "../../../security/audit/audit-client.ts";
import { dangerousCommand, dangerousCommandFailed } from "../../../security/audit/events.ts";
import type {
  EdgeCommand,
  ReadCommand,
  ReadRun,
  RunnableCommand,
  LaterContext,
  LateAnswer,
} from "../../../engine/commands/command.ts";
import {
  hasEvictable,
  isFull,
  KEYSPACE_FULL,
  OOM,
} from "../../../engine/commands/memory-refusals.ts";
import type { Unblock } from "../../../engine/commands/views/client-view.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import type { Reply } from "../../../engine/resp/reply.ts";
import type { ClientStream } from "../client/client-stream.ts";
import { commandThrew } from "./command-defect.ts";
import type { ConnectionHost } from "../client/connection-host.ts";
import type { ServerView } from "../../../engine/commands/views/server-view.ts";
import { trailRefusal } from "./trail-refusal.ts";
import { lateRedirection } from "./slot-routing.ts";

/** What an edge command sees of the connection that runs it. One per connection, filled anew for each command. */
export class ConnectionContext implements LaterContext {
  readonly client: ClientStream;
  readonly server: ServerView;
  argv!: Argv;
  command!: RunnableCommand;
  answersNow = false;
  /** What `perform` runs has not returned. */
  isRunning = false;
  /** How `command` runs that is a write and changes nothing this time; null: it is none of these. */
  asRead: ReadRun | null = null;

  constructor(client: ClientStream, server: ServerView) {
    this.client = client;
    this.server = server;
  }

  /** Changes while CLIENT REPLY ON or RESET runs. */
  get reply(): Reply {
    return this.client.currentReply;
  }

  /** Its errors count as those of an answer given at once. */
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

/**
 * Edge commands that neither change how later commands of their connection are treated nor hold them up: writes behind them
 * need not wait for them.
 */
const HARMLESS_EDGE_COMMANDS: ReadonlySet<string> = new Set([
  "ping",
  "echo",
  "time",
  "publish",
  "spublish",
]);

/** Whether an edge command looks at what reads look at, and so has to be as fresh. */
export function isConfirmed(command: RunnableCommand): boolean {
  return (
    command.kind === "edge" && command.answersLater === undefined && command.isConfirmed === true
  );
}

export function letsWritesPass(command: RunnableCommand): boolean {
  return command.kind === "read" || HARMLESS_EDGE_COMMANDS.has(command.name);
}

/** The error of a client that may not run this now, or null. */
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
  const blocked = trailRefusal(command, client);
  if (blocked !== null) return blocked;
  return command.kind === "write" && command.flags.includes("denyoom") ? memoryRefusal(host) : null;
}

/** The same for one that was allowed under this revision of the users and has waited since. */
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

/** The error of a write that needs memory when there is none, or null. */
export function memoryRefusal(host: ConnectionHost): string | null {
  return outOfMemory(host) ?? (isFull(host.view.replica.keyspace) ? KEYSPACE_FULL : null);
}

/** The same for what may need memory later. */
export function outOfMemory(host: ConnectionHost): string | null {
  const { maxMemoryBytes } = host.config();
  if (maxMemoryBytes === 0) return null;
  const { replica } = host.view;
  const { keyspace, settings } = replica;
  if (keyspace.dataBytes + replica.searchIndexBytes() <= maxMemoryBytes) return null;
  return hasEvictable(settings.current.maxMemoryPolicy, keyspace) ? null : OOM;
}

/** Runs a read or an edge command now and answers it. `asRead`: how a write runs that changes nothing this time. */
export function runCommand(
  context: ConnectionContext,
  command: RunnableCommand,
  argv: Argv,
  asRead: ReadRun | null = null,
): void {
  const { client } = context;
  countCommand(client, command);
  context.argv = argv;
  context.command = command;
  context.asRead = asRead;
  client.nextReply();
  if (command.kind === "read" || asRead !== null) runRead(client.host, context);
  else perform(client.host, context);
  if (client.tracking !== null) client.host.tracking.ended(client, command);
  context.asRead = null;
  client.flushWhenLarge();
}

/** Of every command that was allowed to run, here or in the log. */
export function countCommand(client: ClientStream, command: RunnableCommand): void {
  client.lastCommand = command;
  countRun(client, command);
}

/** The same for one that was queued, or is a part of another. */
export function countRun(client: ClientStream, command: RunnableCommand): void {
  const { host } = client;
  host.view.counters.commandsProcessed++;
  client.commandCount++;
  if (host.audited.has(command)) {
    host.audit.record(dangerousCommand(auditClient(client), { command: command.name }));
  }
}

/** Of one that was counted and has just been answered with an error. */
export function countFailure(client: ClientStream, command: RunnableCommand): void {
  client.host.statistics.of(command).failedCalls++;
  recordFailure(client, command);
}

/** Takes back what the trail says of it. `code`: of its error, where that is not the last one that the client was answered. */
export function recordFailure(
  client: ClientStream,
  command: RunnableCommand,
  code: string = client.lastErrorCode,
): void {
  const { audit, audited } = client.host;
  if (!audited.has(command)) return;
  audit.record(dangerousCommandFailed(auditClient(client), { command: command.name, code }));
}

function runRead(host: ConnectionHost, context: ConnectionContext): void {
  // A linearizable read was confirmed by a leader just now; local asks for whatever is there.
  const isOfSession = context.client.consistency === "session";
  const refusal = isOfSession ? host.writePath.readRefusal() : null;
  if (refusal === null) return perform(host, context, context.client.readsAtMs);
  host.statistics.of(context.command).rejectedCalls++;
  context.reply.error(refusal);
  recordFailure(context.client, context.command);
}

/** `atMs`: in a transaction, as if it were then. */
export function perform(host: ConnectionHost, context: ConnectionContext, atMs?: number): void {
  const { watch } = host;
  const { client, argv } = context;
  const command = context.command as ReadCommand | EdgeCommand;
  const read = command.kind === "edge" ? null : (context.asRead ?? command);
  let counts = host.statistics.of(command);
  const errorsBefore = client.errorCount;
  const isTimed = watch.times(counts, argv.ends[argv.count - 1] - argv.starts[0]);
  counts.calls++;
  const startedMs = isTimed ? performance.now() : 0;
  context.isRunning = read === null;
  try {
    if (read === null) (command as EdgeCommand).run(context);
    else host.writePath.runRead(read, argv, context.reply, client, atMs);
  } catch (error) {
    commandThrew(client, command, error);
  }
  context.isRunning = false;
  // CONFIG RESETSTAT is the first that is counted anew.
  if (read === null && counts !== host.statistics.of(command)) {
    counts = host.statistics.of(command);
    counts.calls++;
  }
  // No command lets another connection decode before it returns: the arguments are still there.
  if (isTimed) host.turns.reach(watch.ran(command, argv, client, startedMs));
  if (watch.monitors.count > 0) watch.show(command, argv, client);
  if (client.tracking !== null) host.tracking.ran(client, command, argv);
  if (client.errorCount !== errorsBefore) countFailure(client, command);
}
