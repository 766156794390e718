/**
 * Decides whether a request is rejected, submitted to the log, run immediately or deferred.
 *
 *   request -> who speaks RESP, and may it? -> write ----------------------> Pipeline.submit
 *                                           -> linearizable read ----------> run, once the leader has confirmed it
 *                                              (or behind a write that was submitted after it arrived)
 *                                           -> nothing unanswered before it -> run
 *                                           -> read, PING, ECHO, TIME -----> Pipeline.putAside
 *                                           -> AUTH, WAIT, CLIENT ... -----> stays, until all before it is answered
 */
import { DROP_LOST } from "../../../engine/commands/drop-lost.ts";
import { SYNTAX_ERROR } from "../../../engine/commands/error-texts.ts";
import {
  commandCountOf,
  isImportCommand,
  renamedImportRefusal,
} from "../../../engine/commands/import.ts";
import type {
  CommandSpec,
  ReadCommand,
  RunnableCommand,
  WriteCommand,
} from "../../../engine/commands/command.ts";
import { isPublish } from "../../../engine/commands/views/pubsub-view.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import type { Decoder } from "../../../engine/resp/decoder.ts";
import { encodeMultibulk } from "../../../engine/resp/multibulk.ts";
import { blockOnRead, blockOnWrite } from "./blocking-request.ts";
import type { ClientStream } from "../client/client-stream.ts";
import {
  letsWritesPass,
  runCommand,
  isConfirmed,
  type ConnectionContext,
} from "./command-runner.ts";
import {
  refusalFor,
  neverWrites,
  subscriberText,
  runsScript,
  FOR_SUBSCRIBERS,
} from "./refusals.ts";
import { ColdRequests } from "./cold-request.ts";
import { conditionalWrite } from "../../../engine/state-machine/transaction-record.ts";
import {
  looksLikeHttp,
  isAnsweredInPlaintext,
  looksLikeTls,
  TLS_REQUIRED,
  noteHttp,
  notePlaintext,
} from "../client/wrong-protocol.ts";
import { Deferred } from "./pipeline-queues.ts";
import {
  mayExpire,
  namesExpiring,
  type Reading,
  type ReadConfirmation,
} from "./read-confirmation.ts";
import { runKeyUsage } from "./key-usage.ts";
import { isGathered, runGathered, runSearch, runSharedWrite } from "./late-requests.ts";
import { DEFERRED, HELD_UP, PAUSED, TAKEN, TLS_HANDSHAKE, UNCONFIRMED } from "./outcomes.ts";
import type { Pipeline } from "./pipeline.ts";
import { TransactionHandler, type DispatchParts } from "./transaction-handler.ts";
import { SHARED, slotOfRequest } from "../../../engine/commands/registry/request-slot.ts";
import { SHARED_IN_TRANSACTION } from "../../../engine/state-machine/slot-check.ts";
import { SlotRouter } from "./slot-routing.ts";
import { unsupportedClusterRefusal } from "../../commands/cluster/standalone-refusals.ts";
import { RequestHolds } from "./request-holds.ts";
import { takeScript } from "./script-handler.ts";
import { withFieldNames } from "../../commands/himport.ts";

export class Dispatcher {
  readonly #client: ClientStream;
  readonly #decoder: Decoder;
  readonly #context: ConnectionContext;
  readonly #pipeline: Pipeline;
  readonly #reads: ReadConfirmation;
  readonly #transactions: TransactionHandler;
  /** Null until a request may have to be held back. */
  #holds: RequestHolds | null = null;
  #mayHold = false;
  #router: SlotRouter | null = null;
  /** Null while no value is on disk. */
  #coldRequests: ColdRequests | null = null;
  readonly #parts: DispatchParts;
  /** The last request was a read that ran at `client.readsAtMs`, and nothing else has happened since. */
  #followsRead = false;
  /** No key expires between the time of the log and that of the last read. */
  #isTimeConfirmed = false;
  /**
   * The last two commands of this batch that passed `#admit` and need no new check when they are repeated
   * (`#verdictStands`).
   */
  #admitted: RunnableCommand | null = null;
  #admittedBefore: RunnableCommand | null = null;
  /** A PUBLISH of this connection may not have reached all nodes yet. */
  #followsPublish = false;

  constructor(decoder: Decoder, parts: Omit<DispatchParts, "confirmation">) {
    const { client, context, pipeline, reads } = parts;
    this.#client = client;
    this.#decoder = decoder;
    this.#context = context;
    this.#pipeline = pipeline;
    this.#reads = reads;

    this.#parts = { ...parts, confirmation: this.#confirmation.bind(this) };
    this.#transactions = new TransactionHandler(this.#parts);
  }

  /** Starts a batch of requests that have all arrived by now, and end at `inputEnd` of their buffer. */
  begin(inputEnd: number): void {
    const cold = this.#client.host.writePath.coldReads();
    if (cold !== null)
      (this.#coldRequests ??= new ColdRequests(this.#parts, cold)).inputEnd = inputEnd;
    else if (this.#coldRequests !== null) {
      this.#coldRequests.close();
      this.#coldRequests = null;
    }
    const { account, host } = this.#client;
    // A login among the requests may lead to a user with limits.
    this.#mayHold =
      account?.isLimited !== false || host.replica.settings.quotas.evicting.length > 0;
    if (this.#mayHold)
      (this.#holds ??= new RequestHolds(this.#client, this.#pipeline)).inputEnd = inputEnd;
    this.#followsRead = false;
    this.#admitted = this.#admittedBefore = null;
    this.#pipeline.requestsArrived();
    this.#client.updateConsistency();
  }

  /** The client is gone. */
  close(): void {
    this.#coldRequests?.close();
  }

  /** Dispatches the request `argv`, which is `buffer[start, end)`. Returns an outcome from outcomes.ts. */
  dispatch(argv: Argv, buffer: Buffer, start: number, end: number): number {
    const cold = this.#coldRequests;
    const outcome = this.#dispatch(argv, buffer, start, end);
    return cold === null ? outcome : cold.settle(outcome, argv, end);
  }

  #dispatch(argv: Argv, buffer: Buffer, start: number, end: number): number {
    const client = this.#client;
    const { host } = client;
    const transactions = this.#transactions;
    const lastReadMs = this.#followsRead && !host.turns.isSpent ? client.readsAtMs : undefined;
    this.#followsRead = false;
    client.readsAtMs = undefined;
    if (this.#pipeline.holdsNext()) return DEFERRED;
    if (transactions.holdsBack) {
      if (!this.#pipeline.isEmpty) return 0;
      transactions.holdsBack = false;
    }
    const command = client.table.lookup(argv);
    if (command === null) return this.#dispatchUnknown(argv, buffer, start, end);
    // As in Redis, this is set even for a rejected command, so that ACL LOG shows it in the client's info.
    client.lastCommand = command;
    if (this.#mayHold) {
      const outcome = this.#holds!.outcomeOf(command, argv, start);
      if (outcome !== null) return outcome;
    }
    if (
      this.#followsPublish &&
      (runsScript(command) || (isPublish(command) && transactions.isRunnable))
    ) {
      // The messages of a script or transaction travel through the log, and could overtake it.
      if (!this.#pipeline.isEmpty) return 0;
      if (client.hasHeldAnswers) return HELD_UP;
      this.#followsPublish = false;
    }
    const isAdmitted = command === this.#admitted || command === this.#admittedBefore;
    // Credentials can go stale at any moment.
    if (!isAdmitted || host.guard.credentialsRefusal() !== null) {
      const outcome = this.#admit(command, argv, end - start);
      if (outcome !== null) return outcome;
    }
    if (host.shards.isSharded) {
      const outcome = this.#route(command, argv);
      if (outcome !== null) return outcome;
    }
    if (this.#coldRequests !== null) {
      const outcome = this.#coldRequests.admit(command, argv, end);
      if (outcome !== null)
        return typeof outcome === "string" ? this.#reject(command, argv, outcome) : outcome;
    }
    const sizeBytes = end - start;
    const isQueued = transactions.takes(command);
    const expanded =
      isQueued || client.fieldSets !== null
        ? withFieldNames(client, command, argv, isQueued)
        : null;
    // An inline command is not RESP, so it is re-encoded for the log or a queue.
    if (
      expanded !== null ||
      (this.#decoder.isInline && (isQueued || command.kind === "write" || !this.#pipeline.isEmpty))
    ) {
      buffer = expanded ?? encodeMultibulk(argv);
      start = 0;
      end = buffer.length;
    }
    if (isQueued) return transactions.take(command, argv, buffer, start, end);
    switch (command.kind) {
      case "write": {
        // Null sends a script to the log like any other write.
        let outcome =
          command.asRead !== undefined ? takeScript(this.#parts, command, argv, sizeBytes) : null;
        if (isImportCommand(command)) outcome = renamedImportRefusal(client.table, argv);
        else if (command.name === DROP_LOST) outcome = this.#dropLost(command, argv);
        if (typeof outcome === "string") return this.#reject(command, argv, outcome);
        if (outcome !== null) return outcome;
        if (command.grows !== undefined) this.#pipeline.expectGrowth(command, argv);
        const timeoutMs = command.waits?.timeoutMsOf(argv) ?? null;
        if (timeoutMs === null) return this.#submit(command, argv, buffer, start, end);
        // A blocking write runs once nothing else of the client is pending.
        if (!this.#pipeline.isEmpty) return 0;
        blockOnWrite(client, command, buffer.subarray(start, end), timeoutMs);
        return TAKEN;
      }
      case "read":
        if (mayWait(command, argv) || !this.#pipeline.isEmpty) {
          if (!client.confirmsReads) break;
          if (mayWait(command, argv) || !this.#pipeline.confirmsByWrite)
            return this.#readConfirmed(command, argv, sizeBytes);
          return this.#pipeline.putAside(command, buffer, start, end, Deferred.ConfirmedRead);
        }
        if (client.confirmsReads && (lastReadMs === undefined || !this.#isTimeConfirmed)) {
          return this.#readConfirmed(command, argv, sizeBytes, lastReadMs);
        }
        return this.#read(command, argv, lastReadMs);
      default:
        this.#followsPublish ||= isPublish(command);
        if (isConfirmed(command) && client.confirmsReads) {
          return this.#readConfirmed(command, argv, sizeBytes);
        }
        break;
    }
    if (this.#pipeline.isEmpty) return this.#run(command, argv);
    if (!letsWritesPass(command) || mayWait(command, argv)) return 0;
    return this.#pipeline.putAside(command, buffer, start, end, Deferred.Command);
  }

  /**
   * Checks permissions and limits. Returns null if the request may run. Otherwise it has got an error reply, or has to
   * wait.
   */
  #admit(command: RunnableCommand, argv: Argv, sizeBytes: number): number | null {
    const client = this.#client;
    const { host } = client;
    const admittedBefore = this.#admitted;
    this.#admitted = this.#admittedBefore = null;
    if (client.mustUseTls && !isAnsweredInPlaintext(command, argv)) {
      host.statistics.of(command).rejectedCalls++;
      return this.#refusePlaintext();
    }
    if (host.sentinel.disconnects(command, client) && !client.isOverHttp) {
      client.close(true);
      return TAKEN;
    }
    const refusal =
      refusalFor(command, argv, client, false, this.#transactions.database) ??
      this.#rateRefusal(command, argv);
    if (refusal !== null) return this.#deferOrReject(command, argv, refusal, sizeBytes);
    if (client.hasReservedPlace && !host.admissionControl.serves(client, command)) {
      host.statistics.of(command).rejectedCalls++;
      return TAKEN;
    }
    if (
      client.subscriptions !== null &&
      client.protocol === 2 &&
      !FOR_SUBSCRIBERS.has(command.name)
    ) {
      return this.#reject(command, argv, subscriberText(command));
    }
    if (
      host.pause.isOn &&
      client.sentinel === null &&
      host.pause.holds(command, neverWrites(command, argv, client))
    ) {
      return PAUSED;
    }
    if (client.holdsMany(1)) return HELD_UP;
    if (this.#verdictStands(command)) {
      this.#admitted = command;
      this.#admittedBefore = admittedBefore;
    }
    return null;
  }

  /**
   * Whether `#admit` would decide the same for this command with any arguments, for as long as only such commands run. Nothing is
   * applied while a group of requests is dispatched, so the users, the feature level and the used memory stay as they are.
   */
  #verdictStands(command: RunnableCommand): boolean {
    const client = this.#client;
    const { guard, pause, audited } = client.host;
    const isPlain = command.kind === "read" || (command.kind === "write" && !runsScript(command));
    const isOrdinary = !client.mustUseTls && client.sentinel === null && !client.hasReservedPlace;
    return (
      isPlain && isOrdinary && !pause.isOn && guard.isUnlimited(client) && !audited.has(command)
    );
  }

  /** Null: this shard serves the request now. */
  #route(command: RunnableCommand, argv: Argv): number | null {
    const client = this.#client;
    const transactions = this.#transactions;
    const isExec = command.name === "exec" && transactions.isRunnable;
    const slot = isExec ? transactions.slot() : slotOfRequest(command, argv, client.database);
    if (slot === SHARED) {
      if (transactions.takes(command)) return this.#reject(command, argv, SHARED_IN_TRANSACTION);
      if (!this.#pipeline.isEmpty) return 0;
      runSharedWrite(client, command as WriteCommand, argv);
      return TAKEN;
    }
    const route = (this.#router ??= new SlotRouter(client)).route(slot);
    if (route === null) return null;
    if (route === true) return DEFERRED;
    return isExec
      ? transactions.rejectExec(command, argv, route)
      : this.#reject(command, argv, route);
  }

  #deferOrReject(command: RunnableCommand, argv: Argv, refusal: string, sizeBytes: number): number {
    const client = this.#client;
    const turn = client.host.guard.retryAfterRefusal(command, refusal, sizeBytes);
    if (turn === null) return this.#reject(command, argv, refusal);
    void turn.finally(client.holdRequest());
    return DEFERRED;
  }

  /**
   * Transaction commands are exempt, because the commands after a rejected MULTI would run individually; queued commands count. SELECT
   * counts but is never rejected, because later commands would run in the wrong database.
   */
  #rateRefusal(command: RunnableCommand, argv: Argv): string | null {
    if (command.kind === "transaction" || this.#coldRequests?.isResuming === true) return null;
    const refusal = this.#client.host.guard.rateRefusal(
      this.#client,
      commandCountOf(command, argv),
    );
    return refusal === null || command.name === "select" ? null : refusal;
  }

  /** Answers a request that was refused by its first arguments (UnreadRequestGate). */
  refuseUnread(text: string): void {
    if (text === TLS_REQUIRED) this.#refusePlaintext();
    else this.#transactions.refused(null, null, text);
  }

  #dispatchUnknown(argv: Argv, buffer: Buffer, start: number, end: number): number {
    const client = this.#client;
    const { table } = client;
    if (looksLikeHttp(argv)) {
      noteHttp(client.host, client);
      // Nothing after its first line may run.
      client.close(false);
      return TAKEN;
    }
    if (looksLikeTls(buffer, start, end)) return TLS_HANDSHAKE;
    if (client.mustUseTls) return this.#refusePlaintext();
    const refusal = unsupportedClusterRefusal({ server: client.host, client }, argv);
    return this.#reject(table.resolve(argv), argv, refusal ?? table.refusal(argv));
  }

  #submit(command: WriteCommand, argv: Argv, buffer: Buffer, start: number, end: number): number {
    const { conditions } = this.#client;
    const condition = conditions === null ? undefined : conditions.get(argv.latin1(1));
    if (condition !== undefined) {
      const { revision } = this.#client.host.guard.users();
      const record = conditionalWrite(buffer.subarray(start, end), condition, revision);
      return this.#pipeline.submitMarked(command, record);
    }
    return this.#pipeline.submit(command, buffer, start, end);
  }

  #dropLost(command: WriteCommand, argv: Argv): string | number | null {
    // Only this node may name the parts to remove.
    if (argv.count > 2) return SYNTAX_ERROR;
    return this.#coldRequests?.takeDropLost(command, argv) ?? null;
  }

  /** Consecutive reads share one clock reading, which costs a fifteenth of a pipelined GET. */
  #read(command: ReadCommand, argv: Argv, lastReadMs: number | undefined): number {
    const client = this.#client;
    client.readsAtMs = lastReadMs ?? client.host.replica.logicalNowMs();
    this.#followsRead = true;
    runCommand(this.#context, command, argv);
    return TAKEN;
  }

  #readConfirmed(
    command: RunnableCommand,
    argv: Argv,
    sizeBytes: number,
    lastReadMs?: number,
  ): number {
    const confirmation = this.#confirmation(sizeBytes, { command, argv }, lastReadMs);
    if (confirmation === null) return this.#run(command, argv);
    return typeof confirmation === "string"
      ? this.#reject(command, argv, confirmation)
      : confirmation;
  }

  /** Returns null if a linearizable read may run now, an error if it cannot run, or the outcome for which it waits. */
  #confirmation(sizeBytes: number, reading: Reading, lastReadMs?: number): string | number | null {
    if (!this.#pipeline.isEmpty) return 0;
    const client = this.#client;
    const { host, consistency, readBoundMs } = client;
    const reads = this.#reads;
    // Such a read gets its error when it runs, and need not wait for a leader first.
    if (consistency === "session" && host.writePath.readRefusal() !== null) return null;
    // Consecutive reads share one check of the lease, because they had all arrived before it.
    this.#followsRead =
      !reads.wantsTime &&
      (lastReadMs !== undefined || host.writePath.mayReadNow(consistency, readBoundMs));
    if (
      !this.#followsRead &&
      (reads.wantsTime || this.#coldRequests?.mayPassApply(reading) !== true)
    ) {
      if (!reads.coversNext(sizeBytes)) return UNCONFIRMED;
      if (reads.errorText !== null) return reads.errorText;
    }
    client.readWasConfirmed();
    const isLinearizable = consistency === "lease" || consistency === "linearizable";
    return isLinearizable ? this.#fixTime(reading, lastReadMs) : null;
  }

  /**
   * Chooses the time at which a linearizable read runs. If one of its keys has expired by the clock but not by the time
   * of the last log entry, it first waits for a no-op entry to commit (read-confirmation.ts).
   */
  #fixTime(reading: Reading, lastReadMs: number | undefined): number | null {
    const client = this.#client;
    const agreedMs = client.host.writePath.agreedTimeMs();
    const nowMs = lastReadMs ?? client.host.replica.logicalNowMs();
    this.#isTimeConfirmed = agreedMs >= nowMs || !mayExpire(client);
    if (this.#isTimeConfirmed || !namesExpiring(client, reading, { agreedMs, nowMs })) {
      client.readsAtMs = nowMs;
    } else if (this.#reads.wantsTime) {
      client.readsAtMs = agreedMs;
    } else {
      this.#reads.wantTime();
      return UNCONFIRMED;
    }
    return null;
  }

  #run(command: RunnableCommand, argv: Argv): number {
    const timeoutMs = timeoutMsOfRead(command, argv);
    if (timeoutMs !== null) blockOnRead(this.#client, command as ReadCommand, argv, timeoutMs);
    else if (isGathered(command, this.#client.host)) runGathered(this.#context, command, argv);
    else if (command.kind === "read" && command.searches === true) {
      runSearch(this.#context, command, argv);
    } else if (command.kind === "read" && command.isNodeSpecific === true) {
      runKeyUsage(this.#context, command, argv);
    } else runCommand(this.#context, command, argv);
    return TAKEN;
  }

  /** Rejects a request, and counts it if it names a runnable command. */
  #reject(command: CommandSpec | null, argv: Argv, text: string): number {
    const isOne = command !== null && command.kind !== "container";
    if (isOne) this.#client.host.statistics.of(command).rejectedCalls++;
    this.#transactions.refused(command, argv, text);
    return TAKEN;
  }

  #refusePlaintext(): number {
    notePlaintext(this.#client.host, this.#client);
    this.#pipeline.answerError(TLS_REQUIRED);
    this.#client.close(true);
    return TAKEN;
  }
}

/** Whether a read may hold up its connection. */
function mayWait(command: RunnableCommand, argv: Argv): boolean {
  if (command.kind !== "read") return false;
  const usesIndex = command.searches === true || command.acrossShards !== undefined;
  return usesIndex || command.isNodeSpecific === true || timeoutMsOfRead(command, argv) !== null;
}

/** The timeout of a blocking read, or null if the read does not block. */
function timeoutMsOfRead(command: RunnableCommand, argv: Argv): number | null {
  return command.kind === "read" ? (command.waits?.timeoutMsOf(argv) ?? null) : null;
}
