/**
 * Manages one client's socket: backpressure, buffer limits and closing. The subclass `Connection` interprets the bytes.
 *
 *   open --> closing (told to go: replies are sent, nothing more is taken) --> finished (our side closed) --> gone
 *      '---> ended (the client closed its side: what it sent is still answered) --^
 */
import type { DiskWait } from "../../../engine/commands/views/cold-keys.ts";
import type { LateAnswer } from "../../commands/edge-command.ts";
import {
  needsConfirmation,
  type Consistency,
  type ConsistencyChoice,
} from "../../../engine/commands/arguments/consistency-levels.ts";
import type { CommandTable } from "../../../engine/commands/registry/table.ts";
import type { SentinelPort, Unblock } from "../../../security/client/client-view.ts";
import type { ImplicitDefault } from "../../../security/authorization/client-access.ts";
import { ClientState, ScriptGrowth, type ClientIdentity } from "./client-state.ts";
import type { ByteStream } from "../sockets/byte-stream.ts";
import type { ConnectionHost } from "./connection-host.ts";
import type { Guest } from "./admission-control.ts";
import { InputBuffer } from "../sockets/client-reader.ts";
import { Output } from "../output/output.ts";
import { ReplyUptake, outputBytesMax } from "../output/slow-readers.ts";
import type { NotifiedClient } from "../output/flush-round.ts";

/** Cancels a blocking write. The client gets its reply if it was served first, and is closed otherwise. It may be called repeatedly. */
export type Withdraw = (mayBeGone: boolean) => void;

export abstract class ClientStream extends ClientState implements Guest, NotifiedClient {
  readonly sentinel: SentinelPort | null;
  /** The commands available on the client's port. */
  readonly table: CommandTable;
  readonly scriptGrowth: ScriptGrowth;
  /** Bytes that are not decoded yet. */
  protected readonly input: InputBuffer = new InputBuffer();
  protected readonly uptake: ReplyUptake;
  isClosing = false;
  protected isGone = false;
  readonly #stream: ByteStream;
  /** Whether reading is paused because too much input is waiting. */
  #paused = false;
  #ended = false;
  #finished = false;
  /** When to close the connection because the server is stopping or partitioned. */
  #leaves: "notYet" | "afterNextReply" | "whenAnswered" = "notYet";
  /** Whether the connection is in the server's flush list. */
  isDirty = false;
  isListed = false;
  /** Set for a plaintext connection when TLS is required. Only health check commands are then served. */
  mustUseTls = false;
  hasReservedPlace = false;
  consistency: Consistency = "session";
  readBoundMs = 0;
  /** Whether its reads need a lease or a confirmation by the leader at the moment. */
  confirmsReads = true;
  #consistencyChoice: ConsistencyChoice | null = null;
  #hasConfirmedRead = false;
  /** The time at which the current read runs. If undefined, the read uses the clock when it runs. */
  readsAtMs: number | undefined = undefined;
  /** Whether this represents an HTTP session or token, which has no socket that could reconnect to another node. */
  isOverHttp = false;
  /** When a closing connection is destroyed, in Unix ms. It is 0 until closing begins. */
  closeDeadlineMs = 0;

  constructor(
    identity: ClientIdentity,
    stream: ByteStream,
    host: ConnectionHost,
    isImplicitDefault: ImplicitDefault,
  ) {
    const output = new Output({
      stream,
      host,
      bytesMax: () => this.#outputBytesMax(),
      maySend: () => this.#maySend(),
      taken: () => this.#onTaken(),
      // An invalidation must not be delayed, because other clients are about to see the new value.
      joinsEnd: () => this.#mayLeave() && this.notifiedOf === "nothing",
    });
    super(identity, host, output, isImplicitDefault);
    this.sentinel = host.sentinel.endpointAt(identity.localAddress);
    this.table = this.sentinel === null ? host.table : host.sentinel.table;
    this.scriptGrowth = new ScriptGrowth(host.limits.writeBytesInFlightMax);
    this.#stream = stream;
    this.updateConsistency();
    this.uptake = new ReplyUptake(stream, host.limits);
    stream.on("end", () => {
      this.#ended = true;
      this.settle();
    });
    stream.on("error", (error) =>
      host.logger.debug({ client: this.id, error: error.message }, "client socket failed"),
    );
    stream.on("close", () => this.#dispose());
  }

  chooseConsistency(choice: ConsistencyChoice | null): void {
    this.#consistencyChoice = choice;
    this.updateConsistency();
  }

  /** Runs before each group of requests, because the default level and this node's role can change between them. */
  updateConsistency(): void {
    const { writePath } = this.host;
    const level = this.#consistencyChoice?.level ?? this.host.defaultConsistency;
    if (level !== this.consistency) this.#hasConfirmedRead = false;
    this.consistency = level;
    this.readBoundMs = this.#consistencyChoice?.boundMs ?? this.host.defaultReadBoundMs;
    // A client that reconnects, or follows a failover, must not lose sight of its acknowledged writes.
    this.confirmsReads =
      level === "session"
        ? !this.#hasConfirmedRead || writePath.isNewLeader()
        : needsConfirmation(level);
  }

  readWasConfirmed(): void {
    if (this.consistency !== "session") return;
    this.#hasConfirmedRead = true;
    this.updateConsistency();
  }

  searchableKeys(command: string, index: string): ((key: string) => boolean) | null {
    return this.host.guard.searchableKeys(this, command, index);
  }

  searchablePrefixes(
    command: string,
    index: string,
    prefixes: readonly string[],
  ): readonly string[] | null {
    return this.host.guard.searchablePrefixes(this, command, index, prefixes);
  }

  /** See Guest. */
  abstract readonly waitsInCommand: boolean;
  /** No request is waiting for an earlier one. */
  protected abstract readonly nothingPending: boolean;
  /** Whether decoding is stalled. */
  protected abstract readonly standsStill: boolean;
  /** During a stall, the socket is not read beyond this many undecoded bytes. */
  protected abstract readonly waitingBytesMax: number;
  protected abstract readonly hasWritesInFlight: boolean;
  /** Whether the reply that is starting belongs to a write other than a transaction or script. */
  protected abstract readonly answersPlainWrite: boolean;
  /** Whether the client waits for the result of a change of users. */
  protected abstract readonly awaitsChange: boolean;
  /** Requests what a stalled request waits for. Called after all bytes of an event have been received. */
  protected abstract askForConfirmation(): void;
  /** Stops accepting requests from this client. */
  protected abstract stopTaking(): void;
  /** Closes a blocked client unless it was served first. `mayBeGone` means that the client may no longer read a reply. */
  protected abstract endBlocking(mayBeGone: boolean): void;
  /** Called when the socket has closed. */
  protected abstract onGone(): void;
  /** Called after the reply to each write. Runs the requests that waited for it. */
  abstract writeAnswered(applyWait?: DiskWait): void;

  /** See EdgeContext.defer. */
  abstract deferCommand(
    onGone: () => void,
    unblock?: Unblock,
    withdraw?: Withdraw,
  ): { resume(): void };
  /** Holds the current request until the returned function is called. The wait is short, so it also survives a half-close. */
  abstract holdRequest(): () => void;
  /** See EdgeContext.answerLater. */
  abstract answerLater(requestBytes?: number): LateAnswer;

  /** Runs after each event: requests read confirmations, sends replies, enforces limits and closes the connection if it is due. */
  protected settle(): void {
    if (this.isGone) return;
    this.askForConfirmation();
    const maySend = this.#maySend();
    if (maySend) this.output.send();
    this.#checkOutputLimit();
    if (this.isClosing) {
      const isOwed = this.hasWritesInFlight || this.output.heldAnswers > 0 || this.awaitsChange;
      if (maySend && !isOwed) this.#finish();
      return;
    }
    this.#checkInputLimit();
    this.#readOrPause();
    if (this.#ended) this.#closeWhenAnswered(maySend);
    else if (this.#leaves !== "notYet") this.#leave();
  }

  /**
   * Returns false if client-side caching invalidations for other clients must be sent first. This client is then
   * flushed after them.
   */
  #maySend(): boolean {
    if (this.host.flushRound.endFirst()) return true;
    this.host.flushRound.add(this);
    return false;
  }

  #onTaken(): void {
    this.lastInteractionAtMs = this.host.clock.nowMs();
    if (this.uptake.isBehind || this.#leavesBehindWrite()) this.host.flushRound.add(this);
    this.uptake.taken();
  }

  /** Must be called a few times per second, because no event reports that a client reads a large reply slowly or has stopped. */
  lookAtReplies(nowMs: number): void {
    if (this.uptake.isBehind) this.host.flushRound.add(this);
    if (this.uptake.look(nowMs)) this.lastInteractionAtMs = nowMs;
  }

  /** Whether the client is a subscriber, monitor or replica, which receives data without sending requests. */
  get listens(): boolean {
    return this.subscriptions !== null || this.isMonitor || this.isReplica;
  }

  /** Called by the server for connections marked dirty. */
  flush(): void {
    this.isDirty = false;
    this.settle();
  }

  /** See NotifiedClient. */
  sendNotifications(): void {
    if (this.isGone) return;
    this.output.send();
    this.host.flushRound.add(this);
  }

  closeGate(): void {
    this.output.closeGate();
  }

  openGate(): boolean {
    return !this.isGone && this.output.openGate();
  }

  beforeAnswer(): void {
    const { host, output } = this;
    if (!this.#needsGate()) return output.placePushed();
    if (this.notifiedOf === "prefixes" && !host.tracking.flushNotificationsEarly())
      output.overtakeGates();
    output.placePushed();
    host.flushRound.addGated(this);
  }

  /**
   * A gate holds back a reply until earlier cache invalidations have been sent to all clients. In RESP2 only
   * subscribers get invalidations, and they run no reads. A plain write needs no gate for prefix invalidations, which
   * stay batched into one message per commit.
   */
  #needsGate(): boolean {
    if (this.notifiedOf === "nothing" || this.protocol === 2) return false;
    return this.notifiedOf === "keys" || !this.answersPlainWrite;
  }

  get isMonitor(): boolean {
    return this.host.watch.monitors.has(this);
  }

  set isMonitor(isOne: boolean) {
    if (isOne) this.host.watch.monitors.add(this);
    else this.host.watch.monitors.delete(this);
  }

  /**
   * See ClientView. The message is sent at the end of the current event, or with the replies to the entries being
   * applied.
   */
  push(message: Uint8Array, isFirst = false): void {
    if (this.isClosing) return;
    if (isFirst) {
      this.output.notify(message);
      this.host.flushRound.addFirst(this);
    } else {
      this.output.push(message);
      this.host.flushRound.add(this);
    }
  }

  /** See ClientView. */
  observe(memory: Buffer, start: number, end: number): void {
    if (this.isClosing) return;
    this.output.pushRange(memory, start, end);
    if (!this.isListed) this.host.flushRound.addListener(this);
  }

  /** Sends large replies before the event ends, and detects a client that does not read them. */
  flushWhenLarge(): void {
    const { pendingBytes, hasOverflowed } = this.output.reply;
    if (pendingBytes < this.host.limits.outputChunkBytes && !hasOverflowed) return;
    if (this.#maySend()) this.output.flush();
    this.uptake.sent();
    this.#checkOutputLimit();
  }

  get hasHeldAnswers(): boolean {
    return this.output.heldAnswers > 0;
  }

  /** Whether the replies that complete later (`answerLater`) use at least this fraction of their count or byte limit. */
  holdsMany(part: number): boolean {
    const { heldAnswers, heldRequestBytes } = this.output;
    const { heldAnswersMax, heldRequestBytesMax } = this.host.limits;
    return heldAnswers >= heldAnswersMax * part || heldRequestBytes >= heldRequestBytesMax * part;
  }

  #readOrPause(): void {
    const pause = this.standsStill && this.input.length > this.waitingBytesMax;
    if (pause === this.#paused) return;
    this.#paused = pause;
    if (pause) this.#stream.pause();
    else this.#stream.resume();
  }

  #checkInputLimit(): void {
    if (this.standsStill) return;
    const limit =
      this.user === null
        ? this.host.limits.unauthenticatedInputBytesMax
        : this.host.config().clientQueryBufferBytesMax;
    if (this.input.length <= limit) return;
    this.host.logger.warn(
      { client: this.id, address: this.address, bytes: this.input.length },
      "closing client that reached the query buffer limit",
    );
    this.close(false);
  }

  #outputBytesMax(): number {
    return this.user === null
      ? this.host.limits.unauthenticatedOutputBytesMax
      : outputBytesMax(this, this.host.config());
  }

  #checkOutputLimit(): void {
    const { hasOverflowed } = this.output.reply;
    const isWithin = this.output.waitingBytes <= this.#outputBytesMax() && !hasOverflowed;
    if (isWithin || this.isGone) return;
    if (this.output.reply.isBrokenOff) return this.close(false);
    this.host.logger.warn(
      { client: this.id, address: this.address, bytes: this.output.waitingBytes },
      "closing client that does not read its replies",
    );
    this.host.pubsub.dropped(this);
    this.close(false);
  }

  /** Handles EOF. The client may still expect replies, but it may also be gone, so it is not left blocked. */
  #closeWhenAnswered(maySend: boolean): void {
    this.endBlocking(true);
    if (this.waitsInCommand) this.host.admissionControl.mayBeGone(this);
    else if (maySend && this.isAnswered) this.#finish();
  }

  /**
   * For shutdown: closes the connection right after the pending replies, or after the next one if none is pending. That is when clients
   * check the connection before they send more.
   */
  leaveAfterReply(): void {
    if (this.#leaves === "notYet") this.#leaves = "afterNextReply";
  }

  /** Stops reading, and closes the connection once all received requests have replies. */
  leaveWhenAnswered(): void {
    this.#leaves = "whenAnswered";
    // This cannot wait, because the server checks next which clients still expect replies.
    this.endBlocking(false);
    this.host.flushRound.add(this);
  }

  protected get takesNoMore(): boolean {
    return this.#leaves === "whenAnswered";
  }

  #leave(): void {
    if (this.#leaves === "whenAnswered") this.endBlocking(false);
    if (this.#mayLeave() && !this.#leavesBehindWrite()) this.close(true);
  }

  /**
   * Whether the last reply must wait for an earlier socket write. It is sent in two parts (`writeLast`), which
   * queuing would merge.
   */
  #leavesBehindWrite(): boolean {
    return this.#leaves === "afterNextReply" && this.output.waitsForWrite;
  }

  #mayLeave(): boolean {
    if (this.#leaves === "notYet") return false;
    const isBetweenRequests = this.input.length === 0 || this.#leaves === "whenAnswered";
    return this.isAnswered && isBetweenRequests;
  }

  protected get isAnswered(): boolean {
    return !this.standsStill && this.nothingPending && this.output.heldAnswers === 0;
  }

  /** See ClientView. Bytes of the client that have not run yet are dropped. */
  close(afterReply: boolean): void {
    if (this.isGone) return;
    if (!afterReply) {
      this.host.closings.run(() => this.#stream.destroy());
      this.#dispose();
      return;
    }
    if (this.isClosing) return;
    this.isClosing = true;
    this.stopTaking();
    this.input.clear();
    this.#setDeadline();
    this.host.flushRound.add(this);
  }

  /** Stops all output and closes the connection after the running request, even if that has no reply (CLIENT REPLY). */
  breakOff(): void {
    this.output.reply.breakOff();
  }

  /** Sends the error and then closes the connection. */
  turnAway(errorText: string): void {
    if (this.isGone || this.isClosing) return;
    this.output.reply.error(errorText);
    this.close(true);
  }

  sendAway(errorText: string): void {
    if (!this.isClosing) {
      this.output.reply.error(errorText);
      this.output.flush();
    }
    this.close(false);
  }

  /** Whether the last reply was sent. The socket remains until the client closes its side or the deadline passes. */
  get hasParted(): boolean {
    return this.#finished;
  }

  #finish(): void {
    if (this.#finished) return;
    this.#finished = true;
    this.#setDeadline();
    this.output.finish();
    this.host.closings.run(() => this.#stream.end());
    this.host.parted(this);
    // Drain any further input, because unread bytes would keep the socket from closing.
    if (!this.#ended) this.#stream.resume();
  }

  #setDeadline(): void {
    if (this.closeDeadlineMs > 0) return;
    this.closeDeadlineMs = this.host.clock.nowMs() + this.host.limits.closeGraceMs;
  }

  /** Writes in flight are still applied, but their replies are discarded. */
  #dispose(): void {
    if (this.isGone) return;
    this.isGone = true;
    this.isClosing = true;
    this.stopTaking();
    this.updateAccount();
    this.silence();
    this.input.clear();
    this.output.discard();
    this.onGone();
    this.host.removed(this);
  }
}
