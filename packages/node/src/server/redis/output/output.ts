/**
 * The replies of one client on their way to its socket. One socket write per flush; while the kernel has not taken the
 * last one, replies are collected, so that a slow client costs the bytes of its replies and not a chunk each.
 */
import type { ChunkPool } from "../../../engine/resp/chunk-pool.ts";
import type { Reply } from "../../../engine/resp/reply.ts";
import { AnswerLine, type HeldAnswer } from "./answer-line.ts";
import type { ByteStream } from "../sockets/byte-stream.ts";
import { CountingReply } from "./counting-reply.ts";
import { writeLast } from "../sockets/last-write.ts";
import { LINE_PLACES_MAX, PUSHED_STEP_BYTES } from "../limits.ts";
import { PushedMessages } from "./pushed-messages.ts";
import type { ServerCounters } from "../../../engine/commands/views/server-view.ts";
import type { ErrorCounts } from "../monitoring/statistics.ts";

/** Stands for a buffer that is not this client's: the kernel has not taken it whole, and nobody gets it back. */
const SHARED: Buffer = Buffer.alloc(0);

export interface OutputOptions {
  readonly stream: ByteStream;
  readonly pool: ChunkPool;
  readonly counters: ServerCounters;
  readonly errors: ErrorCounts;
  /** Replies collected before they are handed over although the kernel is behind. */
  readonly chunkBytes: number;
  /** Replies that may be collected at all. */
  bytesMax(): number;
  /** Asked when the kernel has room again. False: it is told to send later. */
  maySend(): boolean;
  /** The kernel has taken a write whole. */
  taken(): void;
  /** The connection is closed behind what is written now, and both are to arrive together. */
  joinsEnd(): boolean;
}

export class Output {
  readonly reply: CountingReply;
  sentBytes = 0;
  readonly #stream: ByteStream;
  readonly #pool: ChunkPool;
  readonly #counters: ServerCounters;
  readonly #chunkBytes: number;
  readonly #bytesMax: () => number;
  readonly #maySend: () => boolean;
  readonly #joinsEnd: () => boolean;
  /** The buffer of a write the kernel has not taken whole; it may not be reused yet. */
  #sending: Buffer | null = null;
  readonly #onWritten: (error?: Error | null) => void;
  /** What the client did not ask for, until the answer that is being written is whole. */
  readonly #pushed = new PushedMessages();
  /** When so much was pushed it is compared with the limit again. */
  #pushedLookBytes = PUSHED_STEP_BYTES;
  /** Before what is in `reply`. */
  readonly #line = new AnswerLine();
  #isToldBehindGate = false;
  #overtakesGates = false;

  constructor(options: OutputOptions) {
    this.#bytesMax = () => options.bytesMax();
    this.#maySend = () => options.maySend();
    this.#joinsEnd = () => options.joinsEnd();
    this.reply = new CountingReply(options.pool, options.errors, this.#bytesMax);
    this.#stream = options.stream;
    this.#pool = options.pool;
    this.#counters = options.counters;
    this.#chunkBytes = options.chunkBytes;
    this.#onWritten = (error) => {
      if (error) return;
      options.taken();
      this.#afterWrite();
    };
  }

  /** Bytes of replies that the kernel has not taken. */
  get waitingBytes(): number {
    const gathered = this.reply.pendingBytes + this.#pushed.sizeBytes + this.#line.sizeBytes;
    return gathered + this.#stream.writableLength;
  }

  /** Replies are collected behind a write that is not over. Under TLS none is over at once. */
  get waitsForWrite(): boolean {
    return this.#sending !== null && this.reply.pendingBytes > 0;
  }

  /** Answers that come later than those behind them. */
  get heldAnswers(): number {
    return this.#line.openCount;
  }

  /** Of their requests. */
  get heldRequestBytes(): number {
    return this.#line.openRequestBytes;
  }

  /** Keeps the place of the next answer, which comes later. To be called between two answers only. */
  hold(requestBytes: number): HeldAnswer {
    this.placePushed();
    const { reply } = this;
    return this.#line.hold(reply.takePending(), reply.protocol, requestBytes);
  }

  /** It has come. */
  answerHeld(place: HeldAnswer, write: (reply: Reply) => void): void {
    if (!this.#line.isOnly(place) || this.reply.pendingBytes > 0) {
      this.#line.answer(place, write);
      return;
    }
    this.#line.leave(place);
    write(this.reply);
  }

  /** See ToldClient. To be called between two answers only. */
  closeGate(): void {
    const { reply } = this;
    if (reply.pendingBytes > 0) {
      // A copy: the chunk is far larger, and needed again at once.
      this.#line.append(Buffer.from(reply.peekPending()));
      reply.discard();
    }
    this.#line.closeGate();
  }

  /** See ToldClient. */
  openGate(): boolean {
    const isTold = this.#isToldBehindGate;
    this.#line.openGate();
    if (this.#line.gateCount === 0) this.#isToldBehindGate = this.#overtakesGates = false;
    return isTold;
  }

  /** The next answer may show changes that it is told of later. */
  overtakeGates(): void {
    this.#overtakesGates = true;
  }

  /**
   * Pushes an invalidation. It overtakes answers that other nodes have to give, and those that it should have come before. Old values may be
   * among what it overtakes, so it comes in its place as well.
   */
  tell(message: Uint8Array): void {
    const { protocol, hasOverflowed } = this.reply;
    const line = this.#line;
    if (line.gateCount > 0) this.#isToldBehindGate = true;
    const overtakes = this.#overtakesGates || line.openCount > 0;
    if (overtakes && protocol === 3 && !hasOverflowed) line.overtake(message);
    this.push(message);
  }

  /** Keeps `message`, which is RESP and does not change any more, until `placePushed`. Many clients may share it. */
  push(message: Uint8Array): void {
    if (this.reply.hasOverflowed) return;
    this.#pushed.add(message);
    this.#limitPushed();
  }

  /** The same for `memory[start, end)`. What is behind it in the same memory may follow. */
  pushRange(memory: Buffer, start: number, end: number): void {
    if (this.reply.hasOverflowed) return;
    this.#pushed.addRange(memory, start, end);
    // To ask what waits costs more than all the rest of this.
    if (this.#pushed.sizeBytes >= this.#pushedLookBytes) this.#limitPushed();
  }

  #limitPushed(): void {
    this.#pushedLookBytes = this.#pushed.sizeBytes + PUSHED_STEP_BYTES;
    if (this.waitingBytes <= this.#bytesMax()) return;
    this.reply.hasOverflowed = true;
    this.#dropPushed();
  }

  /** Puts what was pushed behind the answers so far. To be called between two answers only. */
  placePushed(): void {
    if (this.#pushed.sizeBytes === 0) return;
    this.#pushed.moveTo(this.reply);
    this.#pushedLookBytes = PUSHED_STEP_BYTES;
  }

  /** Hands all there is to the socket, with what was pushed. To be called between two answers only. */
  send(): void {
    const range = this.#hasOnlyPushed() ? this.#pushed.takeRange() : null;
    if (range === null) {
      this.placePushed();
      this.flush();
      return;
    }
    // Who only listens is sent the memory that all listeners share, without a copy of his own.
    this.#pushedLookBytes = PUSHED_STEP_BYTES;
    this.#write(range);
    if (this.#stream.writableLength > 0) this.#sending = SHARED;
  }

  #hasOnlyPushed(): boolean {
    const { pendingBytes, hasOverflowed } = this.reply;
    const isFirst = this.#sending === null && pendingBytes === 0 && this.#line.isEmpty;
    return isFirst && this.#pushed.sizeBytes > 0 && !hasOverflowed;
  }

  /** Hands the collected replies to the socket in one write. */
  flush(): void {
    const pending = this.reply.pendingBytes;
    // After an overflow what is there begins in the middle of an answer.
    if (this.reply.hasOverflowed) return;
    if (!this.#line.isEmpty) {
      const { sizeBytes, placeCount } = this.#line;
      const isFull = sizeBytes + pending >= this.#chunkBytes || placeCount >= LINE_PLACES_MAX;
      if (this.#sending === null || isFull) this.#flushLine();
      return;
    }
    if (pending === 0) return;
    if (this.#sending !== null) {
      // The kernel is behind. A whole chunk goes to the socket's own queue; it is not reused.
      if (pending >= this.#chunkBytes) this.#write(this.reply.takePending());
      return;
    }
    this.#write(this.reply.peekPending());
    if (this.#stream.writableLength === 0) this.reply.discard();
    else this.#sending = this.reply.takePending();
  }

  /** Sends all up to the first answer that is not known yet. */
  #flushLine(): void {
    const isBehind = this.#sending !== null;
    const known = this.#line.takeKnown();
    if (this.#line.isEmpty && this.reply.pendingBytes > 0) known.push(this.reply.peekPending());
    if (known.length === 0) return;
    const bytes = joined(known);
    if (this.#line.isEmpty) this.reply.discard();
    this.#write(bytes);
    if (!isBehind && this.#stream.writableLength > 0) this.#sending = bytes;
  }

  /** Sends what is collected, whether the kernel is behind or not. */
  finish(): void {
    if (!this.#line.isEmpty) this.#flushLine();
    if (this.reply.pendingBytes > 0) this.#write(this.reply.takePending());
  }

  /** The socket is gone: gives memory back. A buffer the kernel may still read is left to the collector. */
  discard(): void {
    this.reply.discard();
    this.#dropPushed();
    this.#line.clear();
    this.#sending = null;
  }

  #dropPushed(): void {
    this.#pushed.clear();
    this.#pushedLookBytes = PUSHED_STEP_BYTES;
  }

  #write(bytes: Buffer): void {
    this.#counters.writes++;
    this.sentBytes += bytes.length;
    this.#counters.netOutputBytes += bytes.length;
    if (this.#joinsEnd()) writeLast(this.#stream, bytes, this.#onWritten);
    else this.#stream.write(bytes, this.#onWritten);
  }

  #afterWrite(): void {
    const sent = this.#sending;
    if (sent === null || this.#stream.writableLength > 0) return;
    this.#sending = null;
    this.#pool.release(sent);
    if (this.#maySend()) this.flush();
  }
}

/** In memory of its own, which the pool may have when it was sent. */
function joined(parts: readonly Uint8Array[]): Buffer {
  const bytes = Buffer.allocUnsafeSlow(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}
