/**
 * Keeps one client's replies in order. Writes are submitted immediately, with many in flight, and complete in submission order. A command
 * after a pending write is deferred (DeferredQueue). It runs right after this node applies that write, and before the next one.
 *
 *   SET a   GET a   SET b   PING          both SETs are on their way at once
 *   SET a --------> SET b --------> WritePath -> replyForWrite, writeApplied --.
 *           GET a           PING -> DeferredQueue <----------------------------' runs what has its turn now
 */
import type {
  RunnableCommand,
  WriteCommand,
  LookupCounters,
} from "../../../engine/commands/command.ts";
import type { DiskWait } from "../../../engine/commands/views/cold-keys.ts";
import { inDatabase } from "../../../engine/state-machine/command-record.ts";
import type { WriteClient, QueuedRead } from "../../../engine/state-machine/write-client.ts";
import { Argv } from "../../../engine/resp/argv.ts";
import type { Reply } from "../../../engine/resp/reply.ts";
import { Decoder, LOG_LIMITS } from "../../../engine/resp/decoder.ts";
import type { ClientStream } from "../client/client-stream.ts";
import {
  countCommand,
  countFailure,
  countRun,
  recordFailure,
  runCommand,
  runQueued,
  runTransaction,
  type ConnectionContext,
} from "./command-runner.ts";
import { pinDeferred } from "./read-rehearsal.ts";
import { refusalFor } from "./refusals.ts";
import {
  Deferred,
  DeferredQueue,
  growthOf,
  WritesInFlight,
  type DeferredKind,
} from "./pipeline-queues.ts";
import { TAKEN } from "./outcomes.ts";
import { codeOf } from "../../monitoring/statistics.ts";
import { slotOfRequest } from "../../../engine/commands/registry/request-slot.ts";
import { slotOfTransaction } from "../../../engine/state-machine/slot-check.ts";
import type { Transaction } from "../transaction.ts";
import { PausedRequests } from "./slot-routing.ts";
import { ScriptOutput } from "./script-output.ts";

const READ_UNCONFIRMED =
  "CLUSTERDOWN the read was not confirmed, because the write before it failed";

/** Deferred commands need their own `Argv`, because another connection may be using the shared one. */
const deferredArgv = new Argv();
const deferredDecoder = new Decoder(LOG_LIMITS);

export class Pipeline implements WriteClient {
  rehearsesTransaction = false;
  readonly lookups: LookupCounters;
  #scriptOutput: ScriptOutput | null = null;
  readonly #client: ClientStream;
  readonly #context: ConnectionContext;
  readonly #deferred = new DeferredQueue();
  readonly #writes: WritesInFlight;
  /** The start times of the running write and of its current command, or 0 if it is not timed. */
  #writeStartedMs = 0;
  #startedMs = 0;
  /** The client's error count before the current command of the oldest write. */
  #errorsBefore = 0;
  /** The number of potentially slow reads that are deferred, and the write that they follow. */
  #longReadCount = 0;
  #longReadsBehind = 0;
  #writesBeforeArrival = 0;
  #hasLastWriteFailed = false;
  /** Only in a sharded cluster. */
  #paused: PausedRequests | null = null;
  /** Apply has paused for the oldest deferred request. */
  #awaitsValues = false;

  constructor(client: ClientStream, context: ConnectionContext) {
    this.#client = client;
    this.#context = context;
    this.lookups = client.host.lookups;
    this.#writes = new WritesInFlight(client.host.queuedWork);
  }

  /** No request is waiting for an earlier one: the next may run at once. */
  get isEmpty(): boolean {
    return this.#writes.count === 0 && this.#deferred.length === 0;
  }

  get hasWritesInFlight(): boolean {
    return this.#writes.count > 0;
  }

  /** True if the next request is held back, because earlier ones wait for a move of their slot. */
  holdsNext(): boolean {
    return this.#paused !== null && this.#paused.holdsNext();
  }

  /** The requests that are dispatched next have all arrived by now. */
  requestsArrived(): void {
    this.#writesBeforeArrival = this.#writes.added;
  }

  /**
   * Whether the last write in flight was submitted after the current request had arrived. It then enters the log behind every write
   * that was acknowledged by then, so a read that runs right after it is linearizable and need not hold up later writes.
   */
  get confirmsByWrite(): boolean {
    return this.#writes.count > 0 && this.#writes.added > this.#writesBeforeArrival;
  }

  /** An upper bound. */
  get bytesInFlight(): number {
    return this.#writes.bytes;
  }

  get deferredBytes(): number {
    return this.#deferred.usedBytes;
  }

  /** Whether at most `count` writes and deferred commands remain. */
  isDrainedTo(count: number): boolean {
    return this.#writes.count <= count && this.#deferred.length <= count;
  }

  // ---- requests -------------------------------------------------------------------------------------------------

  /** Call this before submitting a write that `grows`, or its transaction. It then waits for earlier writes if the total is too large. */
  expectGrowth(command: WriteCommand, argv: Argv): void {
    const { host } = this.#client;
    // The fallback limit needs no estimates, because the memory ceiling of apply bounds the excess.
    if (host.config().maxMemoryBytes === 0) return;
    const { bytes, isCopy } = growthOf(command, argv, this.#client);
    this.#writes.expect(Math.min(bytes, host.limits.writeBytesInFlightMax), isCopy);
  }

  /** Submits the write `buffer[start, end)`, or replies with an error. */
  submit(command: RunnableCommand, buffer: Buffer, start: number, end: number): number {
    if (this.#client.database !== 0) {
      return this.submitMarked(command, buffer.subarray(start, end));
    }
    const sizeBytes = end - start;
    const { host } = this.#client;
    const room = this.#writes.roomFor(sizeBytes, host);
    if (room !== TAKEN) return room;
    const isTimed = host.watch.times(host.statistics.of(command), sizeBytes);
    // Register the write first, because it may complete before `submit` returns.
    this.#writes.add(command, sizeBytes, isTimed);
    const refusal = host.writePath.submit(buffer, start, end, this, this.#client.userId);
    return this.#submitted(command, sizeBytes, refusal);
  }

  /** Like `submit`, for a log record that carries metadata in addition to the request. */
  submitMarked(command: RunnableCommand, marked: Buffer): number {
    const record = inDatabase(this.#client.database, marked);
    const { length } = record;
    const { host } = this.#client;
    const room = this.#writes.roomFor(length, host);
    if (room !== TAKEN) return room;
    this.#writes.add(command, length, host.watch.times(host.statistics.of(command), length));
    const refusal = host.writePath.submitRecord(record, 0, length, this, this.#client.userId);
    return this.#submitted(command, length, refusal);
  }

  /** Like `submit`, for the transaction `record[0, length)`. `spelling` is the letter case of EXEC. */
  submitTransaction(
    command: RunnableCommand,
    record: Buffer,
    length: number,
    spelling: number,
    { isBrief, changesConnection, searches, hasReads }: Transaction,
  ): number {
    const { host } = this.#client;
    const room = this.#writes.roomFor(length, host);
    if (room !== TAKEN) return room;
    const isTimed = !isBrief || host.watch.times(host.statistics.of(command), length);
    const rehearses = changesConnection || searches || (hasReads && this.#client.tracking !== null);
    this.rehearsesTransaction = rehearses || (this.rehearsesTransaction && !this.isEmpty);
    this.#writes.add(command, length, isTimed, spelling);
    const refusal = host.writePath.submitRecord(record, 0, length, this, this.#client.userId);
    if (refusal !== null) host.watch.showExec(this.#client, spelling);
    return this.#submitted(command, length, refusal, isBrief);
  }

  /** `hasBriefParts` is false for a transaction with a potentially slow command. */
  #submitted(
    command: RunnableCommand,
    sizeBytes: number,
    refusal: string | null,
    hasBriefParts = true,
  ): number {
    countCommand(this.#client, command);
    const counts = this.#client.host.statistics.of(command);
    if (refusal === null) {
      counts.calls++;
      this.#writes.expectWork(this.#client, command, counts, hasBriefParts ? sizeBytes : Infinity);
      return TAKEN;
    }
    this.#writes.takeBack(sizeBytes);
    counts.rejectedCalls++;
    recordFailure(this.#client, command, codeOf(refusal));
    this.answerError(refusal);
    return TAKEN;
  }

  /** Keeps the request `buffer[start, end)` until the writes before it are answered. */
  putAside(
    command: RunnableCommand,
    buffer: Buffer,
    start: number,
    end: number,
    kind: DeferredKind,
  ): number {
    const mayBeLong = command.kind === "read" && !this.#client.host.statistics.of(command).isBrief;
    if (mayBeLong && !this.#takesLongRead()) return 0;
    return this.#defer(buffer, start, end, kind);
  }

  /** Runs a transaction that changes nothing, which is `record[0, length)`: now, or when the writes before it are answered. */
  runTransaction(
    command: RunnableCommand,
    record: Buffer,
    length: number,
    spelling: number,
    kind: DeferredKind,
  ): number {
    if (!this.isEmpty) {
      if (!this.#takesLongRead()) return 0;
      const outcome = this.#defer(record, 0, length, kind, spelling);
      if (outcome !== TAKEN) return outcome;
    }
    countCommand(this.#client, command);
    this.#client.host.statistics.of(command).calls++;
    if (this.isEmpty) runTransaction(this.#context, record, 0, length, spelling);
    return TAKEN;
  }

  /** Reads deferred behind one write run without a break. Beyond the limit they stay undecoded and are time-sliced (client-turns.ts). */
  #takesLongRead(): boolean {
    if (this.#longReadsBehind !== this.#writes.added) this.#longReadCount = 0;
    this.#longReadsBehind = this.#writes.added;
    const { account, host } = this.#client;
    const limit = account?.isLimited === true ? "competingLongReadsMax" : "deferredLongReadsMax";
    return ++this.#longReadCount <= host.limits[limit];
  }

  #defer(buffer: Buffer, start: number, end: number, kind: DeferredKind, spelling = 0): number {
    const { deferredCommandsMax, deferredBytesMax } = this.#client.host.limits;
    const deferred = this.#deferred;
    if (deferred.length >= deferredCommandsMax || deferred.usedBytes >= deferredBytesMax) {
      return deferredCommandsMax >> 1;
    }
    deferred.push(this.#writes.added, buffer, { start, end }, kind, spelling);
    return TAKEN;
  }

  /** Replies with an error, in request order. */
  answerError(text: string): void {
    if (this.isEmpty) this.#answerPutAside(Deferred.Error, text);
    else this.#deferred.pushText(this.#writes.added, text, Deferred.Error);
  }

  /** Replies with a simple string, in request order. */
  answerSimple(text: string): void {
    if (this.isEmpty) this.#client.nextReply().simple(text);
    else this.#deferred.pushText(this.#writes.added, text, Deferred.Simple);
  }

  /** Replies with a null array, in request order. */
  answerNothing(): void {
    if (this.isEmpty) this.#client.nextReply().nullArray();
    else this.#deferred.pushText(this.#writes.added, "", Deferred.Nothing);
  }

  // ---- replies to writes ----------------------------------------------------------------------------------------

  /** The oldest write is about to run. Returns its reply. */
  replyForWrite(): Reply {
    this.#client.host.writer = this.#client;
    this.#paused?.beginReply();
    this.#client.nextReply();
    return this.#beginAttempt(0);
  }

  writePaused(): void {
    this.#client.host.writer = null;
  }

  get scriptOutlet(): ScriptOutput {
    return (this.#scriptOutput ??= new ScriptOutput(this.#client));
  }

  /** The oldest write runs again, after it has waited for the disk. */
  writeResumes(): Reply {
    this.#client.host.writer = this.#client;
    this.#client.beforeAnswer();
    return this.#beginAttempt(this.#client.repeats.reported);
  }

  #beginAttempt(reported: number): Reply {
    const client = this.#client;
    client.repeats.reset(reported);
    this.#errorsBefore = client.errorCount;
    this.#startedMs = this.#writes.isOldestTimed ? client.host.watch.begin(client) : 0;
    this.#writeStartedMs = this.#startedMs;
    return client.currentReply;
  }

  /** Called after each command of the oldest write. The time of each command starts where that of the previous one ended. */
  writeRan(command: WriteCommand, argv: Argv): void {
    const { watch, tracking } = this.#client.host;
    const isNew = this.#client.repeats.isNew();
    if (command !== this.#writes.oldest && isNew) this.#countPart(command);
    if (this.#paused?.isEmpty === false) this.#paused.overtake(slotOfRequest(command, argv, 0));
    if (watch.monitors.size > 0 && isNew) watch.show(command, argv, this.#client);
    if (this.#client.tracking !== null) tracking.ran(this.#client, command, argv);
    if (this.#startedMs === 0) return;
    this.#startedMs = isNew
      ? watch.ran(command, argv, this.#client, this.#startedMs)
      : watch.begin(this.#client);
  }

  /** The oldest write, whose reply has begun, did not run because of its slot. */
  writeRedirected(slot: number, record: Buffer): void {
    const client = this.#client;
    const { oldest, oldestSpelling } = this.#writes;
    const copy = Buffer.from(record);
    const aclRevision = client.host.guard.users().revision;
    const userId = client.access.user?.id;
    if (userId === undefined) return;
    this.#pausedRequests().add(slot, () => {
      this.#writes.add(oldest!, copy.length, false, oldestSpelling);
      const refusal = client.host.writePath.resubmit(copy, this, { userId, aclRevision });
      if (refusal !== null) this.writeFailed(refusal);
    });
  }

  /** Runs a non-write command inside the oldest write, which is a transaction. */
  runInTransaction(argv: Argv, timeMs: number, position: QueuedRead): void {
    runQueued(this.#context, this.#client.host.table.own, argv, timeMs, position, true);
    this.#errorsBefore = this.#client.errorCount;
    if (this.#startedMs !== 0) this.#startedMs = this.#client.host.watch.begin(this.#client);
  }

  /** Called when a command of the oldest write is denied in apply. Its error reply follows. */
  writeDenied(command: WriteCommand, errorText: string): void {
    const isInTransaction = this.#writes.oldest?.kind === "transaction";
    this.#client.host.guard.deniedLate(command, errorText, this.#client, isInTransaction);
    if (command === this.#writes.oldest) return;
    this.#client.host.statistics.of(command).rejectedCalls++;
    this.#errorsBefore = this.#client.errorCount + 1;
  }

  /** Whether the running write is neither a transaction nor a script. */
  get isInPlainWrite(): boolean {
    const { oldest } = this.#writes;
    return oldest?.kind === "write" && oldest.asRead === undefined;
  }

  /** Counts a command inside a transaction like a separate call, including its errors. */
  #countPart(command: WriteCommand): void {
    countRun(this.#client, command);
    this.#client.host.statistics.of(command).calls++;
    if (this.#client.errorCount !== this.#errorsBefore) countFailure(this.#client, command);
    this.#errorsBefore = this.#client.errorCount;
  }

  /** Called after the oldest write has run and written its reply. */
  writeApplied(index: number, wait?: DiskWait): void {
    this.#client.host.writer = null;
    this.#client.lastWriteIndex = index;
    this.#hasLastWriteFailed = false;
    this.#client.repeats.reset();
    const spelling = this.#writes.oldestSpelling;
    const command = this.#writes.end();
    const { tracking, statistics } = this.#client.host;
    const tookMs = this.#startedMs - this.#writeStartedMs;
    if (tookMs > 0) {
      statistics.of(command).recentWork.took(tookMs);
      this.#client.account?.wrote(tookMs);
    }
    if (this.#client.tracking !== null) tracking.ended(this.#client, command);
    if (command.name === "exec") this.#client.host.watch.showExec(this.#client, spelling);
    if (this.#client.errorCount !== this.#errorsBefore) countFailure(this.#client, command);
    this.#paused?.endReply();
    this.#client.writeAnswered(wait);
  }

  readsResume(wait?: DiskWait): void {
    this.#client.writeAnswered(wait);
  }

  /** Called when the oldest write did not run or its outcome is unknown. */
  writeFailed(errorText: string): void {
    // The replies to the reads before this write come first, so those cannot wait any longer.
    if (this.#awaitsValues) this.runDeferred();
    this.#hasLastWriteFailed = true;
    const spelling = this.#writes.oldestSpelling;
    const command = this.#writes.end();
    if (command.name === "exec") this.#client.host.watch.showExec(this.#client, spelling);
    if (this.#client.tracking !== null) this.#client.host.tracking.ended(this.#client, command);
    if (errorText.startsWith("UNKNOWNOUTCOME")) this.#paused?.overtake(null);
    this.#paused?.beginReply();
    this.#client.nextReply().error(errorText);
    countFailure(this.#client, command);
    this.#paused?.endReply();
    this.#client.writeAnswered();
  }

  /** Runs the deferred commands whose preceding writes have completed. With `applyWait`, apply can pause for their cold values. */
  runDeferred(applyWait?: DiskWait): void {
    const deferred = this.#deferred;
    const hasCold = deferred.length > 0 && this.#client.host.writePath.coldReads() !== null;
    const wait = hasCold ? applyWait : undefined;
    // If the client disconnects meanwhile, `clear` empties the queue and the loop ends.
    while (deferred.length > 0 && deferred.headAfterWrite <= this.#writes.answered) {
      this.#awaitsValues = wait !== undefined && !pinDeferred(this.#client, wait, deferred);
      if (this.#awaitsValues) return;
      const start = deferred.headStart;
      const end = deferred.headEnd;
      const bytes = deferred.bytes;
      const kind = deferred.headKind;
      const spelling = deferred.headSpelling;
      deferred.shift();
      const isConfirmed = kind === Deferred.ConfirmedRead || kind === Deferred.ConfirmedTransaction;
      if (isConfirmed && !this.#confirmByWrite()) continue;
      if (kind === Deferred.Command || kind === Deferred.ConfirmedRead) {
        this.#runPutAside(bytes, start, end);
      } else if (kind === Deferred.Transaction || kind === Deferred.ConfirmedTransaction) {
        this.#runPutAsideTransaction(bytes, start, end, spelling);
      } else this.#answerPutAside(kind, bytes.toString("latin1", start, end));
      this.#client.readsAtMs = undefined;
      wait?.forget();
    }
    this.#paused?.advance();
  }

  #answerPutAside(kind: DeferredKind, text: string): void {
    const reply = this.#client.nextReply();
    if (kind === Deferred.Error) reply.error(text);
    else if (kind === Deferred.Simple) reply.simple(text);
    else reply.nullArray();
    this.#client.flushWhenLarge();
  }

  /**
   * Returns false after replying with an error. Otherwise the read gets the time of the write's entry, so that it cannot report an
   * expiry that a later entry prevents (read-confirmation.ts).
   */
  #confirmByWrite(): boolean {
    const client = this.#client;
    if (this.#hasLastWriteFailed) {
      this.#answerPutAside(Deferred.Error, READ_UNCONFIRMED);
      return false;
    }
    client.readWasConfirmed();
    client.readsAtMs = client.host.writePath.agreedTimeMs();
    return true;
  }

  #runPutAside(bytes: Buffer, start: number, end: number): void {
    deferredDecoder.decode(bytes, start, end, deferredArgv);
    const command = this.#client.host.table.lookup(deferredArgv);
    if (command === null || command.kind === "write") {
      throw new Error("invariant: only reads and edge commands are put aside");
    }
    // Permissions may have changed since the command arrived.
    const refusal = refusalFor(command, deferredArgv, this.#client, true);
    if (refusal !== null) return this.#client.nextReply().error(refusal);
    if (this.#client.host.shards.isSharded) {
      const slot = slotOfRequest(command, deferredArgv, this.#client.database);
      const rerun = (copy: Buffer): void => this.#runPutAside(copy, 0, copy.length);
      if (this.#pausedRequests().holds(slot, bytes.subarray(start, end), rerun)) return undefined;
    }
    return runCommand(this.#context, command, deferredArgv);
  }

  #runPutAsideTransaction(bytes: Buffer, start: number, end: number, spelling: number): void {
    const { table, shards } = this.#client.host;
    if (shards.isSharded) {
      const slot = slotOfTransaction(table, bytes, start, end);
      const rerun = (copy: Buffer): void =>
        this.#runPutAsideTransaction(copy, 0, copy.length, spelling);
      if (this.#pausedRequests().holds(slot, bytes.subarray(start, end), rerun)) return;
    }
    runTransaction(this.#context, bytes, start, end, spelling);
  }

  #pausedRequests(): PausedRequests {
    return (this.#paused ??= new PausedRequests(this.#client, this));
  }

  /** Drops all deferred requests of a client that has disconnected. */
  clear(): void {
    this.#deferred.clear();
    this.#paused?.clear();
  }
}
