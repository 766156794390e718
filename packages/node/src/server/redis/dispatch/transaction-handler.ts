/**
 * Handles MULTI, EXEC, DISCARD and the requests between them. Everything is decided as requests are decoded, so pipelined transactions do
 * not wait for the replies of earlier ones.
 *
 *   MULTI   SET a 1   GET b   EXEC  -> a write among them: one record, to the log     (engine/state-machine/transactions-in-apply.ts)
 *    +OK     +QUEUED  +QUEUED    '---> none: run here, as reads are                   (command-runner.ts)
 */
import type { CommandSpec, RunnableCommand } from "../../../engine/commands/command.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import type { ClientStream } from "../client/client-stream.ts";
import {
  isConfirmed,
  letsWritesPass,
  loggedRenames,
  type ConnectionContext,
} from "./command-runner.ts";
import { memoryRefusal, outOfMemory, runsScript, auditRefusal, neverWrites } from "./refusals.ts";
import { Deferred } from "./pipeline-queues.ts";
import { isGathered, notInTransaction } from "./late-requests.ts";
import { PAUSED, TAKEN } from "./outcomes.ts";
import type { Pipeline } from "./pipeline.ts";
import { execSpelling } from "../../monitoring/command-watch.ts";
import { TOO_LARGE, type Transaction } from "../transaction.ts";
import { usableDatabase } from "../../../engine/commands/arguments/database.ts";
import { stampWithoutMemory } from "../../../engine/state-machine/transaction-record.ts";
import type { RequestSlot } from "../../../engine/commands/registry/request-slot.ts";
import { slotOfTransaction } from "../../../engine/state-machine/slot-check.ts";
import type { ReadConfirmation, Reading } from "./read-confirmation.ts";

const NOT_INSIDE = "ERR Command not allowed inside a transaction";
const FAILED_BEFORE = "EXECABORT Transaction discarded because of previous errors.";

/** What the dispatcher of a connection shares with its handlers. */
export interface DispatchParts {
  readonly client: ClientStream;
  readonly context: ConnectionContext;
  readonly pipeline: Pipeline;
  readonly reads: ReadConfirmation;
  readonly transaction: Transaction;
  /** Returns null if a linearizable read of this size may run now, an error if it cannot run, or the outcome for which it waits. */
  confirmation(sizeBytes: number, reading: Reading): string | number | null;
}

export class TransactionHandler {
  /** Whether later requests must wait for the last transaction, because it may change the connection's state. */
  holdsBack = false;
  /** The database of the last SELECT that the open transaction has queued. */
  #selected: number | null = null;
  #hasScript = false;
  readonly #parts: DispatchParts;

  constructor(parts: DispatchParts) {
    this.#parts = parts;
  }

  /** The database in which the next request will run. */
  get database(): number {
    const { client, transaction } = this.#parts;
    return transaction.isOpen ? (this.#selected ?? client.database) : client.database;
  }

  /** A transaction is open, and none of its commands was refused. */
  get isRunnable(): boolean {
    return this.#parts.transaction.isOpen && !this.#parts.transaction.isFailed;
  }

  /** The hash slot of the open transaction, in a sharded cluster. */
  slot(): RequestSlot {
    const { client, transaction } = this.#parts;
    const length = transaction.write(0, client.database);
    return slotOfTransaction(client.host.table, transaction.bytes, 0, length);
  }

  /** EXEC gets this error unchanged, so that cluster clients can follow a redirection. */
  rejectExec(command: RunnableCommand, argv: Argv, errorText: string): number {
    this.#parts.client.host.statistics.of(command).rejectedCalls++;
    return this.#end(argv, errorText);
  }

  /** Whether this handler is responsible for the request. */
  takes(command: RunnableCommand): boolean {
    if (command.kind === "transaction") return true;
    return this.#parts.transaction.isOpen && command.name !== "quit" && command.name !== "reset";
  }

  /** Handles a request and returns an outcome from outcomes.ts. */
  take(command: RunnableCommand, argv: Argv, buffer: Buffer, start: number, end: number): number {
    const { transaction, pipeline } = this.#parts;
    if (command.kind !== "transaction") {
      if (command.name === "watch") {
        this.#called(command, argv);
        return this.#answerError(command, "ERR WATCH inside MULTI is not allowed");
      }
      return this.#queue(command, argv, buffer, start, end);
    }
    if (command.name === "exec" && transaction.isOpen) {
      return this.#execute(command, argv, end - start);
    }
    this.#called(command, argv);
    if (command.name === "multi") {
      if (transaction.isOpen) {
        return this.#answerError(command, "ERR MULTI calls can not be nested");
      }
      transaction.begin();
      this.#parts.client.fieldSets?.queued.clear();
      this.#selected = null;
      this.#hasScript = false;
    } else {
      if (!transaction.isOpen) {
        return this.#answerError(command, `ERR ${command.name.toUpperCase()} without MULTI`);
      }
      transaction.discard();
      this.#ended(command);
    }
    pipeline.answerSimple("OK");
    return TAKEN;
  }

  /** Counts a request that this handler replies to, and shows it to monitors. */
  #called(command: RunnableCommand, argv: Argv): void {
    const { client } = this.#parts;
    const { watch } = client.host;
    this.#count(command);
    if (watch.monitors.size > 0) watch.show(command, argv, client);
  }

  #count(command: RunnableCommand): void {
    const { host } = this.#parts.client;
    host.statistics.of(command).calls++;
    host.counters.commandsProcessed++;
  }

  /** Handles a request that was rejected earlier. Any open transaction will fail. */
  refused(command: CommandSpec | null, argv: Argv | null, errorText: string): void {
    const { transaction, pipeline } = this.#parts;
    // As in Redis, this applies even if no transaction is open.
    if (command?.name === "exec") return this.#abort(argv!, errorText);
    if (transaction.isOpen) transaction.isFailed = true;
    this.#ended(command);
    pipeline.answerError(errorText);
  }

  #queue(command: RunnableCommand, argv: Argv, buffer: Buffer, start: number, end: number): number {
    const { client, transaction, pipeline } = this.#parts;
    const { host } = client;
    if (isGathered(command, host)) return this.#refuse(command, argv, notInTransaction(command));
    if (answersLater(command, argv)) return this.#refuse(command, argv, NOT_INSIDE);
    const { revision } = host.guard.users();
    if (!transaction.add(buffer, start, end, revision)) {
      return this.#refuse(command, argv, TOO_LARGE(host.limits.transactionBytesMax));
    }
    if (!host.statistics.of(command).isBrief) transaction.isBrief = false;
    if (command.kind === "write") {
      transaction.hasWrites = true;
      this.#hasScript ||= runsScript(command);
      transaction.changesKeys ||= !neverWrites(command, argv, client);
      if (command.flags.includes("denyoom")) transaction.needsMemory = true;
      if (command.grows !== undefined) pipeline.expectGrowth(command, argv);
    } else if (command.kind === "read") transaction.hasReads = true;
    else if (!letsWritesPass(command)) transaction.changesConnection = true;
    if (command.kind === "read" && command.searches === true) transaction.searches = true;
    if (command.name === "select") {
      const database = usableDatabase(argv, 1);
      if (typeof database === "number") this.#selected = database;
    }
    if (isConfirmed(command) || readsSubscriberCounts(command)) transaction.hasReads = true;
    if (host.audited.has(command)) transaction.auditedCommand = command;
    else if (runsScript(command)) transaction.auditedCommand ??= command;
    pipeline.answerSimple("QUEUED");
    return TAKEN;
  }

  #execute(command: RunnableCommand, argv: Argv, sizeBytes: number): number {
    const { client, transaction, pipeline } = this.#parts;
    const { host } = client;
    if (transaction.isFailed) return this.#endWithout(command, argv, FAILED_BEFORE);
    if (transaction.hasWatchedKeyChanged) return this.#endWithout(command, argv, null);
    const blocked = transaction.auditedCommand && auditRefusal(transaction.auditedCommand, client);
    if (blocked !== null) return this.#refuse(command, argv, blocked);
    if (transaction.hasWrites) return this.#submit(command, argv);
    const looksAtKeys = transaction.hasReads || transaction.isWatching;
    // In a sharded cluster, its slot could move while it waits behind writes.
    const runsAlone =
      transaction.changesConnection || transaction.isWatching || host.shards.isSharded;
    const needsConfirmation = looksAtKeys && client.confirmsReads;
    if (needsConfirmation && !pipeline.confirmsByWrite) {
      const confirmation = this.#parts.confirmation(sizeBytes, transaction);
      if (typeof confirmation === "number") return confirmation;
      if (confirmation !== null) return this.rejectExec(command, argv, confirmation);
    }
    const isOfSession = transaction.hasReads && client.consistency === "session";
    const refusal = isOfSession ? host.writePath.readRefusal() : null;
    if (refusal !== null) return this.#refuse(command, argv, refusal);
    if (!pipeline.isEmpty && runsAlone) return 0;
    if (transaction.hasExpired()) return this.#endWithout(command, argv, null);
    const length = transaction.write(0, client.database);
    const spelling = execSpelling(argv);
    const kind = needsConfirmation ? Deferred.ConfirmedTransaction : Deferred.Transaction;
    const outcome = pipeline.runTransaction(command, transaction.bytes, length, spelling, kind);
    if (outcome === TAKEN) transaction.discard();
    return outcome;
  }

  /** Submits the transaction to the log. */
  #submit(command: RunnableCommand, argv: Argv): number {
    const { client, transaction, pipeline } = this.#parts;
    const { host } = client;
    if (host.pause.isOn && transaction.changesKeys) return PAUSED;
    const scriptsLackMemory = this.#hasScript && outOfMemory(host) !== null;
    const refusal = transaction.needsMemory ? memoryRefusal(host) : null;
    if (refusal !== null) return this.#refuse(command, argv, refusal);
    const length = transaction.write(host.replica.keyChanges(), client.database);

    const renames = this.#hasScript ? loggedRenames(client) : null;
    const { bytes } = transaction;
    if (scriptsLackMemory) stampWithoutMemory(bytes);
    const record = renames === null ? bytes : Buffer.concat([bytes.subarray(0, length), renames]);
    const end = length + (renames?.length ?? 0);
    const outcome = pipeline.submitTransaction(
      command,
      record,
      end,
      execSpelling(argv),
      transaction,
    );
    if (outcome !== TAKEN) return outcome;
    this.holdsBack = transaction.changesConnection;
    transaction.discard();
    return TAKEN;
  }

  #refuse(command: RunnableCommand, argv: Argv, errorText: string): number {
    this.#parts.client.host.statistics.of(command).rejectedCalls++;
    this.refused(command, argv, errorText);
    return TAKEN;
  }

  #abort(argv: Argv, errorText: string): void {
    const reason = errorText.startsWith("ERR ") ? errorText.slice(4) : errorText;
    this.#end(argv, `EXECABORT Transaction discarded because of: ${reason}`);
  }

  /** Like `#end`, for a valid EXEC, which counts as a call. */
  #endWithout(command: RunnableCommand, argv: Argv, errorText: string | null): number {
    const { statistics } = this.#parts.client.host;
    this.#count(command);
    if (errorText !== null) statistics.of(command).failedCalls++;
    return this.#end(argv, errorText);
  }

  /** Ends the transaction without running it, for an error or (null) a changed watched key. Monitors still see the EXEC. */
  #end(argv: Argv, errorText: string | null): number {
    const { client, transaction, pipeline } = this.#parts;
    const { watch } = client.host;
    if (watch.monitors.size > 0) watch.showEnd(argv, client);
    transaction.discard();
    this.#ended(null);
    if (errorText === null) pipeline.answerNothing();
    else pipeline.answerError(errorText);
    return TAKEN;
  }

  /** An error that leaves the transaction as it is. */
  #answerError(command: RunnableCommand, errorText: string): number {
    this.#parts.client.host.statistics.of(command).failedCalls++;
    this.#ended(null);
    this.#parts.pipeline.answerError(errorText);
    return TAKEN;
  }

  /** Notifies tracking that a request ended without running. It is skipped inside a transaction and while earlier requests are pending. */
  #ended(command: CommandSpec | null): void {
    const { client, transaction, pipeline } = this.#parts;
    if (client.tracking === null || transaction.isOpen || !pipeline.isEmpty) return;
    client.host.tracking.ended(client, command);
  }
}

function answersLater(command: RunnableCommand, argv: Argv): boolean {
  if (command.flags.includes("no_multi")) return true;
  if (command.kind !== "edge") return false;
  const { answersLater: later = false } = command;
  return typeof later === "boolean" ? later : later(argv);
}

/** In a transaction, PUBLISH and PUBSUB read the same replicated counts as in a script. */
function readsSubscriberCounts(command: RunnableCommand): boolean {
  return command.group === "pubsub" && command.kind === "edge" && command.runInScript !== undefined;
}
