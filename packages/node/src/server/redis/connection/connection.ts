/**
 * One client connection. Requests are decoded in place, and replies are sent in request order. A request that cannot run yet stalls
 * decoding. The remaining bytes wait in the InputBuffer, and the socket is paused when there are too many.
 *
 *   bytes -> Decoder -> Dispatcher -> command ------------------------------> Output -> socket
 *                            '------> Pipeline -> WritePath -> here again ------^
 */
import type { ImplicitDefault } from "../../../security/authorization/client-access.ts";
import type { LateAnswer } from "../../commands/edge-command.ts";
import type { Unblock } from "../../../security/client/client-view.ts";
import type { DiskWait } from "../../../engine/commands/views/cold-keys.ts";
import { Argv } from "../../../engine/resp/argv.ts";
import { NEED_MORE, PROTOCOL_ERROR } from "../../../engine/resp/decoder.ts";
import type { ByteStream } from "../sockets/byte-stream.ts";
import type { ClientIdentity } from "../client/client-state.ts";
import {
  UnreadRequestGate,
  lookahead,
  readAhead,
  PASSING_STALLS,
  Stall,
  type LateCommand,
} from "./decoding.ts";
import { ClientStream, type Withdraw } from "../client/client-stream.ts";
import { ConnectionContext } from "../dispatch/command-runner.ts";
import type { ConnectionHost } from "../client/connection-host.ts";
import { Dispatcher } from "../dispatch/dispatcher.ts";
import * as outcomes from "../dispatch/outcomes.ts";
import { Pipeline } from "../dispatch/pipeline.ts";
import { looksLikeTls, NOT_TLS_HERE, TLS_REQUIRED } from "../client/wrong-protocol.ts";
import { ReadConfirmation } from "../dispatch/read-confirmation.ts";
import {
  passes,
  PASSING_BRIEF_BYTES,
  WAITING_INPUT_BYTES_MAX,
  type TurnTaker,
} from "../client/client-turns.ts";
import { Transaction } from "../transaction.ts";

/** Shared by all connections, because the arguments are consumed before another request is decoded. */
const sharedArgv = new Argv();

export class Connection extends ClientStream implements TurnTaker {
  readonly transaction: Transaction;
  readonly #reads = new ReadConfirmation();
  readonly #pipeline: Pipeline;
  readonly #dispatcher: Dispatcher;

  #stall: Stall = Stall.None;
  /** Decoding resumes when at most this many writes and deferred commands remain. */
  #resumeAt = 0;
  #decoding = false;
  #protocolErrorText: string | null = null;
  /** The number of bytes being decoded directly from the shared read buffer. */
  #servedBytes = 0;
  #late: LateCommand | null = null;

  constructor(
    identity: ClientIdentity,
    stream: ByteStream,
    host: ConnectionHost,
    isImplicitDefault: ImplicitDefault,
  ) {
    super(identity, stream, host, isImplicitDefault);
    const context = new ConnectionContext(this);
    this.#pipeline = new Pipeline(this, context);
    this.transaction = new Transaction(host.watchedKeys, host.limits);
    this.#dispatcher = new Dispatcher(this.decoder, {
      client: this,
      transaction: this.transaction,
      context,
      pipeline: this.#pipeline,
      reads: this.#reads,
    });
    this.decoder.gate = new UnreadRequestGate(this.table, (command) =>
      this.mustUseTls
        ? TLS_REQUIRED
        : host.guard.nameRefusal(
            this.sentinel === null ? command : host.sentinel.authorizedAs(command),
            this,
          ),
    );
  }

  get isBlocked(): boolean {
    return this.#stall === Stall.Blocked || this.#stall === Stall.Pause;
  }

  get waitsInCommand(): boolean {
    return this.#stall === Stall.Command;
  }

  /** Whether data or key names may reach the client without another request, which could be denied. */
  get isSentUnasked(): boolean {
    return this.listens || this.#waitsForData() || this.tracking?.isBroadcast === true;
  }

  #waitsForData(): boolean {
    return this.#isInCommand() && this.lastCommand?.categories.includes("blocking") === true;
  }

  #isInCommand(): boolean {
    return this.#stall === Stall.Blocked || this.#stall === Stall.Command;
  }

  /** Whether some received request has no reply yet, or some reply is unsent. */
  get waitsForAnswers(): boolean {
    const hasOutput = this.output.waitingBytes > 0 || this.output.heldAnswers > 0;
    return PASSING_STALLS.has(this.#stall) || !this.nothingPending || hasOutput;
  }

  /** Whether the client has neither sent nor read anything since `timeMs`, and waits for nothing. */
  isIdleSince(timeMs: number): boolean {
    if (this.lastInteractionAtMs >= timeMs || this.listens || this.isDirty) return false;
    return this.isAnswered;
  }

  /** The received bytes that are not yet processed, including the running request. */
  queryBufferBytes(): number {
    return this.#servedBytes + this.input.length + this.#pipeline.deferredBytes;
  }

  protected get nothingPending(): boolean {
    return this.#pipeline.isEmpty;
  }

  protected get standsStill(): boolean {
    return this.#stall !== Stall.None;
  }

  protected get waitingBytesMax(): number {
    // The client may read only after it has sent everything. Decoding resumes beyond `unreadInputBytesMax`.
    if (this.#stall === Stall.Unread) return Infinity;
    const holdsLittle = this.#stall === Stall.Turn || this.user === null;
    return holdsLittle ? WAITING_INPUT_BYTES_MAX : this.host.limits.pausedInputBytesMax;
  }

  protected get hasWritesInFlight(): boolean {
    return this.#pipeline.hasWritesInFlight;
  }

  protected get answersPlainWrite(): boolean {
    return this.host.writer === this && this.#pipeline.isInPlainWrite;
  }

  protected get awaitsChange(): boolean {
    return this.changesUsers && this.#late !== null;
  }

  protected stopTaking(): void {
    // The socket may stay open for a while, and an element popped for this client would be lost.
    if (!this.isGone && this.#waitsForData()) this.#leaveWaiting();
    this.#stall = Stall.Closing;
  }

  protected endBlocking(mayBeGone: boolean): void {
    if (this.#isInCommand() && this.#late?.withdraw !== undefined) {
      this.#stall = Stall.Command;
      this.#late.withdraw(mayBeGone);
    } else if (this.isBlocked) {
      this.#leaveWaiting();
      this.close(true);
    }
  }

  protected onGone(): void {
    this.transaction.discard();
    this.#pipeline.clear();
    this.#dispatcher.close();
    this.#leaveWaiting();
  }

  #leaveWaiting(): void {
    const late = this.#late;
    this.#late = null;
    late?.onGone();
  }

  // ---- requests -------------------------------------------------------------------------------------------------

  /** Takes `bytes[0, length)`, which may be overwritten as soon as this returns. */
  receive(bytes: Buffer, length: number): void {
    if (this.isGone || this.takesNoMore || this.#stall === Stall.Closing) return;
    const { counters } = this.host;
    counters.reads++;
    counters.netInputBytes += length;
    this.receivedBytes += length;
    this.lastInteractionAtMs = this.host.clock.nowMs();
    if (this.input.length === 0 && this.#stall === Stall.None) {
      this.#servedBytes = length;
      const position = this.#decode(bytes, 0, length);
      this.#servedBytes = 0;
      if (position < length) {
        this.input.append(bytes, { from: position, to: length }, this.decoder.requiredBytes);
      }
    } else {
      this.input.append(bytes, { from: 0, to: length }, this.decoder.requiredBytes);
      if (this.#stall === Stall.None) this.#decodeInput();
    }
    // Flush all clients of this event loop iteration together, because waking the peer once is cheaper.
    const isOver = this.input.length === 0 && this.#stall === Stall.None;
    if (isOver && !this.isClosing) this.host.flushRound.add(this);
    else this.settle();
  }

  #decodeInput(): void {
    const input = this.input;
    if (input.length === 0) return;
    const position = this.#decode(input.bytes, input.start, input.end);
    if (this.#stall === Stall.Closing) input.clear();
    else input.consumeTo(position);
  }

  /** Dispatches requests from `buffer[from, to)` until one has to wait. Returns the offset of the first one not consumed. */
  #decode(buffer: Buffer, from: number, to: number): number {
    const decoder = this.decoder;
    let at = from;
    let prefetchedTo = from;
    const { turns, counters, accounts } = this.host;
    const sentBefore = counters.netOutputBytes;
    const beganMs = performance.now();
    const interrupted = accounts.run(this.account, beganMs);
    turns.begin(beganMs, this.account);
    this.#dispatcher.begin(to);
    this.#decoding = true;
    // Another connection may be in the middle of this loop. It then parses its requests again.
    lookahead.clear();
    while (at < to && this.#stall === Stall.None) {
      const parsed = this.user === null ? null : lookahead.take(at);
      const argv = parsed?.argv ?? sharedArgv;
      const end = parsed?.end ?? decoder.decode(buffer, at, to, argv);
      if (end === NEED_MORE || end === PROTOCOL_ERROR) {
        if (looksLikeTls(buffer, at, to)) this.#onTlsClient();
        else if (end === NEED_MORE) break;
        else this.#onProtocolError(decoder.errorText);
        at = to;
        break;
      }
      const refusal = decoder.refusalText;
      if (refusal !== null) {
        this.#dispatcher.refuseUnread(refusal);
      } else if (argv.count > 0) {
        if (this.uptake.isBehind && this.#waitsForClient(argv, to - at)) break;
        if (turns.isSpent && this.#waitsForTurn(argv, at - from, sentBefore)) break;
        const outcome = this.#dispatcher.dispatch(argv, buffer, at, end);
        if (outcome === outcomes.TLS_HANDSHAKE) {
          this.#onTlsClient();
        } else if (outcome !== outcomes.TAKEN) {
          this.#standStill(outcome);
          break;
        }
      } else if (turns.isSpent && end - from >= PASSING_BRIEF_BYTES) {
        // Empty lines, and what is skipped, take time too.
        this.#waitForTurn();
      }
      this.#reads.consumedBytes += end - at;
      at = end;
      if (at < to && at >= prefetchedTo) prefetchedTo = readAhead(this, decoder, buffer, at, to);
    }
    lookahead.clear();
    this.#decoding = false;
    const endedMs = performance.now();
    turns.end(endedMs);
    accounts.run(interrupted, endedMs);
    return this.#stall === Stall.Closing ? to : at;
  }

  // ---- stalls ---------------------------------------------------------------------------------------------------

  /** Stalls decoding for the reason that the dispatcher returned (outcomes.ts). */
  #standStill(outcome: number): void {
    if (outcome === outcomes.UNCONFIRMED) {
      this.#stall = Stall.Confirm;
    } else if (outcome === outcomes.PAUSED) {
      this.#stall = Stall.Pause;
      this.host.pause.wait(this);
    } else if (outcome === outcomes.HELD_UP) {
      this.#stall = Stall.Held;
    } else if (outcome !== outcomes.DEFERRED) {
      this.#stall = Stall.Drain;
      this.#resumeAt = outcome;
    }
  }

  /** Ends a stall. Inside `#decode`, the running loop continues by itself. */
  #resumeDecoding(): void {
    this.#stall = Stall.None;
    if (!this.#decoding) this.#decodeInput();
    this.host.flushRound.add(this);
  }

  /** Stalls the request until the next turn unless it is exempt. `sentBefore` is `netOutputBytes` at the start of its batch. */
  #waitsForTurn(argv: Argv, takenBytes: number, sentBefore: number): boolean {
    const { statistics, turns, counters } = this.host;
    if (turns.owes(this.account)) return false;
    const command = this.table.lookup(argv);
    const answeredBytes = counters.netOutputBytes - sentBefore + this.output.reply.pendingBytes;
    const { isHeld } = turns;
    const before = { takenBytes, answeredBytes, isLoggedIn: this.user !== null, isHeld };
    if (command !== null && passes(command, statistics.of(command), before)) return false;
    this.#waitForTurn();
    return true;
  }

  /** Stalls the request until the client reads its replies. Plain writes are exempt, because a client may send them and disconnect. */
  #waitsForClient(argv: Argv, inputBytes: number): boolean {
    const command = this.table.lookup(argv);
    if (command?.kind === "write" && command.asRead === undefined) return false;
    if (!this.#isWaitedFor(inputBytes)) return false;
    this.#stall = Stall.Unread;
    return true;
  }

  /** Subscribers and monitors are never waited for, because their output may never drain completely. */
  #isWaitedFor(inputBytes: number): boolean {
    if (!this.uptake.isBehind || this.listens) return false;
    const { clientQueryBufferBytesMax } = this.host.config();
    return inputBytes <= Math.min(this.host.limits.unreadInputBytesMax, clientQueryBufferBytesMax);
  }

  #waitForTurn(): void {
    this.#stall = Stall.Turn;
    this.host.turns.wait(this);
  }

  holdRequest(): () => void {
    this.#stall = Stall.Start;
    return () => {
      if (this.isGone || this.#stall !== Stall.Start) return;
      this.#stall = Stall.Event;
      this.host.flushRound.add(this);
    };
  }

  takeTurn(): void {
    if (this.#stall === Stall.Turn) this.#resumeDecoding();
  }

  protected askForConfirmation(): void {
    const isPauseOver = this.#stall === Stall.Pause && !this.host.pause.isWaiting(this);
    const hasRead = this.#stall === Stall.Unread && !this.#isWaitedFor(this.input.length);
    if (isPauseOver || hasRead || this.#stall === Stall.Event) this.#resumeDecoding();
    if (this.#stall !== Stall.Confirm || this.#reads.inProgress) return;
    this.#reads.begin(this.input.length);
    const { writePath } = this.host;
    const done = (errorText: string | null): void => {
      this.#reads.end(errorText);
      if (this.isGone || this.#stall !== Stall.Confirm) return;
      this.#resumeDecoding();
    };
    if (this.#reads.wantsTime) writePath.confirmTime(done);
    else writePath.confirmRead(done, this.consistency);
  }

  readonly unblock: Unblock = (how, done) => {
    if (this.#late?.unblock === undefined) done(false);
    else this.#late.unblock(how, done);
  };

  deferCommand(onGone: () => void, unblock?: Unblock, withdraw?: Withdraw): { resume(): void } {
    if (!this.nothingPending) throw new Error("invariant: a command that answers later runs alone");
    this.#stall = unblock === undefined ? Stall.Command : Stall.Blocked;
    this.changesUsers = false;
    const late = { onGone, unblock, withdraw };
    this.#late = late;
    return {
      resume: () => {
        if (this.#late !== late) return;
        this.#late = null;
        if (this.#isInCommand()) this.#stall = Stall.Event;
        this.host.flushRound.add(this);
      },
    };
  }

  answerLater(requestBytes = 0): LateAnswer {
    const { currentReply, output, diversion } = this;
    if (diversion !== null) return diversion.answerLater();
    // The reply is muted (CLIENT REPLY).
    if (currentReply !== output.reply) return (answer) => answer(currentReply);
    const place = output.hold(requestBytes);
    return (answer) => {
      if (this.isGone) return;
      output.answerHeld(place, answer);
      if (this.#stall === Stall.Held && !this.holdsMany(0.5)) this.#resumeDecoding();
      this.host.flushRound.add(this);
    };
  }

  // ---- replies to writes ----------------------------------------------------------------------------------------

  writeAnswered(applyWait?: DiskWait): void {
    if (this.isGone) return;
    this.flushWhenLarge();
    this.#pipeline.runDeferred(applyWait);
    if (this.#stall === Stall.Drain && this.#pipeline.isDrainedTo(this.#resumeAt)) {
      if (this.#protocolErrorText === null) this.#resumeDecoding();
      else this.#answerProtocolError(this.#protocolErrorText);
    }
    this.host.flushRound.add(this);
  }

  // ---- protocol errors ------------------------------------------------------------------------------------------

  /** Sends the error after the replies to earlier requests, and then closes the connection. */
  #onProtocolError(text: string): void {
    this.host.counters.protocolErrors++;
    this.host.logger.debug({ client: this.id, address: this.address, text }, "protocol error");
    if (this.nothingPending) {
      this.#answerProtocolError(text);
    } else {
      this.#protocolErrorText = text;
      this.#standStill(0);
    }
  }

  #answerProtocolError(text: string): void {
    this.#protocolErrorText = null;
    this.nextReply().error(text);
    this.close(true);
  }

  /** Handles a TLS handshake on a plaintext port. OpenSSL reports the reply as "wrong version number", as for any such port. */
  #onTlsClient(): void {
    this.#onProtocolError(NOT_TLS_HERE);
    this.host.saidTlsHere();
  }
}
