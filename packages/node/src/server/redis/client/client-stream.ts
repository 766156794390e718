/**
 * The socket of one client: when it is read, what it may hold, how it ends. What the bytes mean is the concern of
 * `Connection`, which builds on this.
 *
 *   open --> closing (told to go: replies are sent, nothing more is taken) --> finished (our side closed) --> gone
 *      '---> ended (the client closed its side: what it sent is still answered) --^
 */
import type { User, UserTable } from "@ferrite/acl";
import type { LateAnswer } from "../../../engine/commands/command.ts";
import {
  needsConfirmation,
  type Consistency,
  type ConsistencyChoice,
} from "../../../engine/commands/arguments/consistency-levels.ts";
import { Decoder } from "../../../engine/resp/decoder.ts";
import type { CommandTable } from "../../../engine/commands/registry/table.ts";
import type { SentinelPort, Unblock } from "../../../engine/commands/views/client-view.ts";
import type { ImplicitDefault } from "../../../security/authorization/client-access.ts";
import { ClientState } from "./client-state.ts";
import type { ByteStream } from "../sockets/byte-stream.ts";
import type { ClientIdentity } from "./client-state.ts";
import type { ConnectionHost } from "./connection-host.ts";
import type { Guest } from "./admission-control.ts";
import { InputBuffer } from "../sockets/input-buffer.ts";
import { Output } from "../output/output.ts";
import { ReplyUptake } from "../output/reply-uptake.ts";
import { ScriptGrowth } from "./script-growth.ts";
import { outputBytesMax } from "../output/soft-output-limit.ts";
import type { ToldClient } from "../output/invalidation-order.ts";

/** Takes a blocking write out of line. Its client is answered if it was served first, and else closed. It may be called again. */
export type Withdraw = (mayBeGone: boolean) => void;

export abstract class ClientStream extends ClientState implements Guest, ToldClient {
  readonly host: ConnectionHost;
  readonly sentinel: SentinelPort | null;
  /** The commands of its port. */
  readonly table: CommandTable;
  readonly scriptGrowth: ScriptGrowth;
  /** Bytes that are not decoded yet. */
  protected readonly input: InputBuffer = new InputBuffer();
  protected readonly uptake: ReplyUptake;
  protected isClosing = false;
  protected isGone = false;
  readonly #stream: ByteStream;
  /** The socket is not read: too much waits already. */
  #paused = false;
  #ended = false;
  #finished = false;
  /** The server ends, or is cut off. */
  #leaves: "notYet" | "afterNextReply" | "whenAnswered" = "notYet";
  /** In the server's list of connections to flush. */
  isDirty = false;
  isListed = false;
  /** Nothing but what health checks ask is answered: it came without TLS, which is required. */
  mustUseTls = false;
  hasReservedPlace = false;
  consistency: Consistency = "session";
  readBoundMs = 0;
  /** Whether its reads need a lease or a confirmation by the leader at the moment. */
  confirmsReads = true;
  #consistencyChoice: ConsistencyChoice | null = null;
  #hasConfirmedRead = false;
  /** When the read runs that was taken last; undefined: by the clock, once it has its turn. */
  readsAtMs: number | undefined = undefined;
  /** It stands for a session or a token of HTTP, and has no socket that could be made anew elsewhere. */
  isOverHttp = false;
  /** When a closing connection is cut off, Unix ms; 0 while it is not closing. */
  closeDeadlineMs = 0;

  constructor(
    identity: ClientIdentity,
    stream: ByteStream,
    host: ConnectionHost,
    isImplicitDefault: ImplicitDefault,
  ) {
    const output = new Output({
      stream,
      pool: host.pool,
      counters: host.view.counters,
      errors: host.statistics.errorCounts,
      chunkBytes: host.limits.outputChunkBytes,
      bytesMax: () => this.#outputBytesMax(),
      maySend: () => this.#maySend(),
      taken: () => this.#onTaken(),
      // An invalidation may not wait: others are about to be shown the new value.
      joinsEnd: () => this.#mayLeave() && this.toldOf === "nothing",
    });
    super(
      identity,
      { decoder: new Decoder(host.decoderLimits), output },
      {
        users: host.guard.users(),
        isImplicitDefault,
      },
    );
    this.host = host;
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
    const { view, writePath } = this.host;
    const level = this.#consistencyChoice?.level ?? view.defaultConsistency;
    if (level !== this.consistency) this.#hasConfirmedRead = false;
    this.consistency = level;
    this.readBoundMs = this.#consistencyChoice?.boundMs ?? view.defaultReadBoundMs;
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

  searchableKeys(index: string): ((key: string) => boolean) | null {
    return this.host.guard.searchableKeys(this, index);
  }

  /** See Guest. */
  abstract readonly waitsInCommand: boolean;
  /** No request is waiting for an earlier one. */
  protected abstract readonly nothingPending: boolean;
  /** Decoding stands still for some reason. */
  protected abstract readonly standsStill: boolean;
  /** Beyond so many undecoded bytes the socket is not read meanwhile. */
  protected abstract readonly waitingBytesMax: number;
  /** Writes are on their way. */
  protected abstract readonly hasWritesInFlight: boolean;
  /** The answer that begins is that of a write which is neither a transaction nor a script. */
  protected abstract readonly answersPlainWrite: boolean;
  /** It changes users, and has not heard yet what became of that. */
  protected abstract readonly awaitsChange: boolean;
  /** Asks for what a stalled request waits for, once all bytes of an event are in. */
  protected abstract askForConfirmation(): void;
  /** Nothing more is taken from this client. */
  protected abstract stopTaking(): void;
  /** A client that is blocked is closed, unless it was served first. `mayBeGone`: nobody may be there to read an answer. */
  protected abstract endBlocking(mayBeGone: boolean): void;
  /** The socket is closed. */
  protected abstract onGone(): void;
  /** See EdgeContext.defer. */
  abstract deferCommand(
    onGone: () => void,
    unblock?: Unblock,
    withdraw?: Withdraw,
  ): { resume(): void };
  /** The request that is being dispatched is taken anew when the result is called, also when the client has ended its side: the wait is short. */
  abstract holdRequest(): () => void;
  /** See EdgeContext.answerLater. */
  abstract answerLater(requestBytes?: number): LateAnswer;

  override logIn(user: User, users: UserTable): void {
    super.logIn(user, users);
    this.host.admissionControl.review(this);
  }

  override logInByCertificate(user: User, users: UserTable): void {
    super.logInByCertificate(user, users);
    this.host.admissionControl.review(this);
  }

  override lendRights(rights: User, users: UserTable): void {
    super.lendRights(rights, users);
    this.host.admissionControl.review(this);
  }

  override logOut(users: UserTable): void {
    super.logOut(users);
    this.host.admissionControl.review(this);
  }

  /** Sends replies, asks for confirmations, applies limits, closes what is to be closed. After each event. */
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

  /** False: others are to be told something first, and it is flushed behind them. */
  #maySend(): boolean {
    if (this.host.flushFirst()) return true;
    this.host.markDirty(this);
    return false;
  }

  #onTaken(): void {
    this.lastInteractionAtMs = this.host.clock.nowMs();
    if (this.uptake.isBehind || this.#leavesBehindWrite()) this.host.markDirty(this);
    this.uptake.taken();
  }

  /** To be called a few times a second: nothing tells that a client takes a large reply bit by bit, or has stopped to. */
  lookAtReplies(nowMs: number): void {
    if (this.uptake.isBehind) this.host.markDirty(this);
    if (this.uptake.look(nowMs)) this.lastInteractionAtMs = nowMs;
  }

  /** It is sent what others do, and need not say anything. */
  get listens(): boolean {
    return this.subscriptions !== null || this.isMonitor;
  }

  /** Called by the server for connections marked dirty. */
  flush(): void {
    this.isDirty = false;
    this.settle();
  }

  /** See ToldClient. */
  sendTold(): void {
    if (this.isGone) return;
    this.output.send();
    this.host.markDirty(this);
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
    if (this.toldOf === "prefixes" && !host.tracking.tellGatheredEarly()) output.overtakeGates();
    output.placePushed();
    host.markGated(this);
  }

  /** In RESP2 only subscribers are told, who read nothing. Plain writes leave changes for prefixes gathered: a message for each commit. */
  #needsGate(): boolean {
    if (this.toldOf === "nothing" || this.protocol === 2) return false;
    return this.toldOf === "keys" || !this.answersPlainWrite;
  }

  get isMonitor(): boolean {
    return this.host.watch.monitors.has(this);
  }

  set isMonitor(isOne: boolean) {
    if (isOne) this.host.watch.monitors.add(this);
    else this.host.watch.monitors.remove(this);
  }

  /** See ClientView. It is sent at the end of the event, or with the replies of an apply round. */
  push(message: Uint8Array, isFirst = false): void {
    if (this.isClosing) return;
    if (isFirst) {
      this.output.tell(message);
      this.host.markFirst(this);
    } else {
      this.output.push(message);
      this.host.markDirty(this);
    }
  }

  /** See ClientView. */
  hear(memory: Buffer, start: number, end: number): void {
    if (this.isClosing) return;
    this.output.pushRange(memory, start, end);
    if (!this.isListed) this.host.markListener(this);
  }

  /** Large replies do not wait for the end of an event, and a client that does not take them is noticed. */
  flushWhenLarge(): void {
    const { pendingBytes, hasOverflowed } = this.output.reply;
    if (pendingBytes < this.host.limits.outputChunkBytes && !hasOverflowed) return;
    if (this.#maySend()) this.output.flush();
    this.uptake.sent();
    this.#checkOutputLimit();
  }

  /** Whether more of a limit for answers that come later is used than this part. */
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
    this.host.view.pubsub.dropped(this);
    this.close(false);
  }

  /** The client sends nothing more; it may still be waiting for answers. Or it is gone, so it is not left blocked. */
  #closeWhenAnswered(maySend: boolean): void {
    this.endBlocking(true);
    if (this.waitsInCommand) this.host.admissionControl.mayBeGone(this);
    else if (maySend && this.isAnswered) this.#finish();
  }

  /**
   * The server ends. The connection is closed right behind the reply to the next request, or to those that are under way:
   * that is where clients look whether it is still good before they send more.
   */
  leaveAfterReply(): void {
    if (this.#leaves === "notYet") this.#leaves = "afterNextReply";
  }

  /** No more is read: the connection is closed when what has come is answered. */
  leaveWhenAnswered(): void {
    this.#leaves = "whenAnswered";
    // At once: the server looks next who has answers coming.
    this.endBlocking(false);
    this.host.markDirty(this);
  }

  protected get takesNoMore(): boolean {
    return this.#leaves === "whenAnswered";
  }

  #leave(): void {
    if (this.#leaves === "whenAnswered") this.endBlocking(false);
    if (this.#mayLeave() && !this.#leavesBehindWrite()) this.close(true);
  }

  /** Its last reply waits. In the queue of the socket it would be merged with its last byte (last-write.ts). */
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
    this.host.markDirty(this);
  }

  /** Nothing more is sent, and it is closed behind the request that runs: also where that one is not answered (CLIENT REPLY). */
  breakOff(): void {
    this.output.reply.breakOff();
  }

  /** Says why this client is not served, and ends the connection behind that. */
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

  /** It has its last answer. The socket is there until the client closes its side, too, or its time is up. */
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
    // Nobody reads what the client may still send; unread bytes would keep the socket from closing.
    if (!this.#ended) this.#stream.resume();
  }

  #setDeadline(): void {
    if (this.closeDeadlineMs > 0) return;
    this.closeDeadlineMs = this.host.clock.nowMs() + this.host.limits.closeGraceMs;
  }

  /** Writes on their way go on; nobody hears their answers. */
  #dispose(): void {
    if (this.isGone) return;
    this.isGone = true;
    this.isClosing = true;
    this.stopTaking();
    this.silence();
    this.input.clear();
    this.output.discard();
    this.onGone();
    this.host.removed(this);
  }
}
