/**
 * Runs reads and edge commands (node-local commands such as PING or CLIENT, which never enter the log) and updates the
 * statistics. The dispatcher and pipeline decide when a command runs.
 */
import { auditClient } from "../../../security/audit/audit-client.ts";
import { dangerousCommand, dangerousCommandFailed } from "../../../security/audit/events.ts";
import type {
  EdgeCommand,
  ReadCommand,
  ReadRun,
  RunnableCommand,
  KeyContext,
} from "../../../engine/commands/command.ts";
import type { LaterContext, LateAnswer, NodeCommand } from "../../commands/edge-command.ts";
import type { Unblock } from "../../../security/client/client-view.ts";
import type { DiskWait } from "../../../engine/commands/views/cold-keys.ts";
import { Argv } from "../../../engine/resp/argv.ts";
import { SilentReply, type Reply } from "../../../engine/resp/reply.ts";
import type { ClientStream } from "../client/client-stream.ts";
import type { ConnectionHost } from "../client/connection-host.ts";
import type { ServerView } from "../../commands/server-view.ts";
import { KeyspaceError } from "@ferrite/storage";
import { lateDenialText } from "../../../engine/commands/denial.ts";
import type { CommandTable } from "../../../engine/commands/registry/table.ts";
import { TransactionReader } from "../../../engine/state-machine/transaction-record.ts";
import { transactionRefusal } from "../../../engine/state-machine/budget/budget.ts";
import { basicCost } from "../../../engine/commands/costs.ts";
import type { QueuedRead } from "../../../engine/state-machine/write-client.ts";
import { renamesMark } from "../../../engine/state-machine/command-record.ts";

/** The mark that gives a logged script this node's `rename-command` settings, or null if it needs none. */
export function loggedRenames({ host }: ClientStream): Buffer | null {
  const { renames } = host.table;
  return renames === "" ? null : renamesMark(renames);
}

/** The log message, which writes use too. */
export const COMMAND_THREW = "a command threw: this is a defect, please report it";

/**
 * Handles an exception in a command that runs locally. If it stopped the node, the client would retry and stop the next one.
 * Closes the connection, because part of the reply may have been sent. Rethrows if the node's state can no longer be trusted.
 */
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

/** These can be shared, because no command lets another connection run before it returns. */
const reader = new TransactionReader();
const queuedArgv = new Argv();
const NO_ARGUMENTS = new Argv();
const NO_REPLY = new SilentReply();

/** Runs the read-only transaction `record[start, end)` at one point in time. `spelling` is the letter case of EXEC. */
export function runTransaction(
  context: ConnectionContext,
  record: Buffer,
  start: number,
  end: number,
  spelling: number,
): void {
  const { client } = context;
  const { host } = client;
  const reply = client.nextReply();
  const nowMs = client.readsAtMs ?? host.replica.logicalNowMs();
  if (!reader.open(record, start, end)) throw new Error("invariant: a queued transaction is whole");
  let refusal: string | null = null;
  const run = (keys: KeyContext): void => {
    refusal = transactionRefusal(keys, host.table, record, start, end);
  };
  host.writePath.runRead({ cost: basicCost, run }, NO_ARGUMENTS, NO_REPLY, client, nowMs);
  if (refusal === null) {
    reply.array(reader.count);
    while (reader.nextCommand(queuedArgv))
      runQueued(context, host.table, queuedArgv, nowMs, "next");
  } else reply.error(refusal);
  if (client.tracking !== null) host.tracking.ended(client, null);
  host.watch.showExec(client, spelling);
  client.flushWhenLarge();
}

/**
 * Runs the non-write commands of a transaction, each at its position in the reply to EXEC. A read-only transaction runs entirely here. In
 * any other, these commands run between its writes during apply.
 * Looks up `argv` in `table` and runs it at the time `nowMs`.
 */
export function runQueued(
  context: ConnectionContext,
  table: CommandTable,
  argv: Argv,
  nowMs: number,
  position: QueuedRead,
  followsWrite = false,
): void {
  const { client } = context;
  const { host } = client;
  const command = table.lookup(argv);
  if (command === null || command.kind === "write" || command.kind === "transaction") {
    throw new Error("invariant: what is no write and can be queued runs here");
  }
  context.argv = argv;
  context.command = command;
  // The rules may have changed since it was queued.
  const refusal = host.guard.refusal(command, argv, client, lateDenialText, followsWrite);
  if (refusal !== null) {
    host.statistics.of(command).rejectedCalls++;
    context.reply.error(refusal);
    return;
  }
  const isNew = client.repeats.isNew();
  if (isNew) countRun(client, command);
  context.answersNow = true;
  client.queuedRead = position;
  perform(host, context, nowMs, isNew);
  client.queuedRead = undefined;
  context.answersNow = false;
}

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

  constructor(client: ClientStream) {
    this.client = client;
    this.server = client.host;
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
  host.counters.commandsProcessed++;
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
  if (watch.monitors.size > 0 && isNew) watch.show(command, argv, client);
  if (client.tracking !== null) host.tracking.ran(client, command, argv);
  if (client.errorCount !== errorsBefore) countFailure(client, command);
}
