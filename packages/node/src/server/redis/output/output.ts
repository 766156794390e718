/**
 * Buffers one client's replies, with one socket write per flush. While a write is incomplete, further replies are collected, so a slow
 * client costs only their bytes instead of a chunk per reply.
 */
import type { ChunkPool } from "../../../engine/resp/chunk-pool.ts";
import { SilentReply, type Reply } from "../../../engine/resp/reply.ts";
import { ReplyQueue, type HeldReply } from "./reply-queue.ts";
import { writeLast, type ByteStream } from "../sockets/byte-stream.ts";
import { LINE_PLACES_MAX, PUSHED_STEP_BYTES, type ConnectionLimits } from "../limits.ts";
import { codeOf, type ServerCounters, type Statistics } from "../../monitoring/statistics.ts";
import { RespReply } from "../../../engine/resp/encoder.ts";
import type { ServerView } from "../../commands/server-view.ts";

/** The replies of one client, with its errors counted for INFO stats and errorstats. */
export class CountingReply extends RespReply {
  readonly #statistics: Statistics;
  /** The number of error replies on this connection. Compare it before and after a command to detect a failure. */
  errorCount = 0;
  /** The code of the last error reply. */
  lastErrorCode = "";

  constructor(pool: ChunkPool, statistics: Statistics, bytesMax: () => number) {
    super(pool, bytesMax);
    this.#statistics = statistics;
  }

  override error(text: string): void {
    this.countError(text);
    super.error(text);
  }

  countError(text: string): void {
    this.errorCount++;
    this.lastErrorCode = codeOf(text);
    this.#statistics.countError(this.lastErrorCode);
  }
}

/** Discards replies for CLIENT REPLY OFF and SKIP. As in Redis, errors are still counted. */
export class MutedReply extends SilentReply {
  readonly #reply: CountingReply;

  constructor(reply: CountingReply) {
    super();
    this.#reply = reply;
  }

  override error(text: string): void {
    this.#reply.countError(text);
  }
}

const NOTHING: Buffer = Buffer.alloc(0);

/** Caches the last view, because subscribers of one channel request the same range in turn. */
const last = { memory: NOTHING, start: 0, end: 0, view: NOTHING };

/**
 * One client's pending push messages: complete messages, and ranges of memory shared with other subscribers. Adjacent ranges are merged, so
 * many messages on one channel cost each subscriber two numbers and no allocation.
 */
export class PushedMessages {
  sizeBytes = 0;
  #whole: Uint8Array[] = [];
  /** The range `#memory[#start, #end)` follows the messages in `#whole`. */
  #memory: Buffer = NOTHING;
  #start = 0;
  #end = 0;

  /** `message` must not change afterwards. */
  add(message: Uint8Array): void {
    this.#closeRange();
    this.#whole.push(message);
    this.sizeBytes += message.length;
  }

  /** The range must not change afterwards. */
  addRange(memory: Buffer, start: number, end: number): void {
    if (memory !== this.#memory || start !== this.#end) {
      this.#closeRange();
      this.#memory = memory;
      this.#start = start;
    }
    this.#end = end;
    this.sizeBytes += end - start;
  }

  /** Removes and returns the contents if they are a single range. Otherwise returns null without a change. */
  takeRange(): Buffer | null {
    if (this.#whole.length > 0 || this.#start === this.#end) return null;
    const range = viewOf(this.#memory, this.#start, this.#end);
    this.clear();
    return range;
  }

  /** Appends all messages to the reply buffer. */
  moveTo(reply: RespReply): void {
    this.#closeRange();
    const messages = this.#whole;
    this.clear();
    for (const message of messages) reply.raw(message);
  }

  clear(): void {
    if (this.#whole.length > 0) this.#whole = [];
    this.#forgetRange();
    this.sizeBytes = 0;
  }

  #closeRange(): void {
    if (this.#start === this.#end) return;
    this.#whole.push(viewOf(this.#memory, this.#start, this.#end));
    this.#forgetRange();
  }

  #forgetRange(): void {
    this.#memory = NOTHING;
    this.#start = 0;
    this.#end = 0;
  }
}

function viewOf(memory: Buffer, start: number, end: number): Buffer {
  if (last.memory !== memory || last.start !== start || last.end !== end) {
    last.memory = memory;
    last.start = start;
    last.end = end;
    last.view = memory.subarray(start, end);
  }
  return last.view;
}

/** Marks an incomplete write of shared memory, which must not be returned to the pool. */
const SHARED: Buffer = Buffer.alloc(0);

export interface OutputOptions {
  readonly stream: ByteStream;
  readonly host: Pick<ServerView, "counters" | "statistics"> & {
    readonly pool: ChunkPool;
    readonly limits: ConnectionLimits;
  };
  /** The hard limit on buffered output. */
  readonly bytesMax: () => number;
  /** Called when a write has completed. If it returns false, the client is flushed later. */
  maySend(): boolean;
  /** Called when the kernel has accepted a whole write. */
  taken(): void;
  /** Whether the connection closes after this write, so that the data and the FIN should arrive together. */
  joinsEnd(): boolean;
}

export class Output {
  readonly reply: CountingReply;
  sentBytes = 0;
  readonly #options: OutputOptions;
  readonly #stream: ByteStream;
  readonly #pool: ChunkPool;
  readonly #counters: ServerCounters;
  /** Collected replies of this size are written even while an earlier write is incomplete. */
  readonly #chunkBytes: number;
  /** The buffer of an incomplete write, which must not be reused yet. */
  #sending: Buffer | null = null;
  readonly #onWritten: (error?: Error | null) => void;
  /** Push messages that wait until the current reply is complete. */
  readonly #pushed = new PushedMessages();
  /** The size of `#pushed` at which the output limit is checked again. */
  #pushedLookBytes = PUSHED_STEP_BYTES;
  /** Output that precedes the contents of `reply`. */
  readonly #line = new ReplyQueue();
  #hasPushBehindGate = false;
  #overtakesGates = false;

  constructor(options: OutputOptions) {
    const { pool, counters, statistics, limits } = options.host;
    this.#options = options;
    this.reply = new CountingReply(pool, statistics, options.bytesMax);
    this.#stream = options.stream;
    this.#pool = pool;
    this.#counters = counters;
    this.#chunkBytes = limits.outputChunkBytes;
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

  /** Whether replies wait behind an incomplete write. A TLS write never completes synchronously. */
  get waitsForWrite(): boolean {
    return this.#sending !== null && this.reply.pendingBytes > 0;
  }

  /** The number of replies that are still pending in the `ReplyQueue`. */
  get heldAnswers(): number {
    return this.#line.openCount;
  }

  /** The total size of their requests. */
  get heldRequestBytes(): number {
    return this.#line.openRequestBytes;
  }

  /** Reserves the position of a reply that comes later. Call it only between two replies. */
  hold(requestBytes: number): HeldReply {
    this.placePushed();
    const { reply } = this;
    if (reply.pendingBytes > 0) this.#line.append(reply.takePending());
    return this.#line.hold(reply.protocol, requestBytes);
  }

  /** Supplies a held reply. */
  answerHeld(place: HeldReply, write: (reply: Reply) => void): void {
    const mustQueue = !this.#line.isOnly(place) || this.reply.pendingBytes > 0;
    if (mustQueue) return this.#line.answer(place, write);
    this.#line.leave(place);
    write(this.reply);
  }

  /**
   * Holds back further replies behind a "gate" until earlier cache invalidations have been sent
   * (flush-round.ts). Call it only between two replies.
   */
  closeGate(): void {
    const { reply } = this;
    if (reply.pendingBytes > 0) {
      // Copy the bytes, because the chunk is much larger and is needed again immediately.
      this.#line.append(Buffer.from(reply.peekPending()));
      reply.discard();
    }
    this.#line.closeGate();
  }

  /** See NotifiedClient. */
  openGate(): boolean {
    const isReported = this.#hasPushBehindGate;
    this.#line.openGate();
    if (this.#line.gateCount === 0) this.#hasPushBehindGate = this.#overtakesGates = false;
    return isReported;
  }

  /** Lets invalidations overtake the gates, because the next reply may show changes whose invalidations are still batched. */
  overtakeGates(): void {
    this.#overtakesGates = true;
  }

  /**
   * Pushes an invalidation. It overtakes replies that wait for other nodes, and replies that it should have preceded. Those may contain old
   * values, so it is also sent again in its regular position.
   */
  notify(message: Uint8Array): void {
    const { protocol, hasOverflowed } = this.reply;
    const line = this.#line;
    if (line.gateCount > 0) this.#hasPushBehindGate = true;
    const overtakes = this.#overtakesGates || line.openCount > 0;
    if (overtakes && protocol === 3 && !hasOverflowed) line.overtake(message);
    this.push(message);
  }

  /** Keeps an immutable RESP message until `placePushed`. Many clients may share it. */
  push(message: Uint8Array): void {
    if (this.reply.hasOverflowed) return;
    this.#pushed.add(message);
    this.#limitPushed();
  }

  /** Like `push`, for a range of shared memory. Adjacent ranges are merged. */
  pushRange(memory: Buffer, start: number, end: number): void {
    if (this.reply.hasOverflowed) return;
    this.#pushed.addRange(memory, start, end);
    // Computing the buffered size costs more than the rest of this method, so it is done only at intervals.
    if (this.#pushed.sizeBytes >= this.#pushedLookBytes) this.#limitPushed();
  }

  #limitPushed(): void {
    this.#pushedLookBytes = this.#pushed.sizeBytes + PUSHED_STEP_BYTES;
    if (this.waitingBytes <= this.#options.bytesMax()) return;
    this.reply.hasOverflowed = true;
    this.#dropPushed();
  }

  /** Appends the pending push messages to the replies. Call it only between two replies. */
  placePushed(): void {
    if (this.#pushed.sizeBytes === 0) return;
    this.#pushed.moveTo(this.reply);
    this.#pushedLookBytes = PUSHED_STEP_BYTES;
  }

  /** Writes all replies and push messages to the socket. Call it only between two replies. */
  send(): void {
    const range = this.#hasOnlyPushed() ? this.#pushed.takeRange() : null;
    if (range === null) {
      this.placePushed();
      this.flush();
      return;
    }
    // A client with only messages pending is sent the memory that all subscribers share, without a copy.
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
    // After an overflow, the buffer may begin in the middle of a reply.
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

  /** Sends everything before the first pending reply or gate. */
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

  /** Releases memory after the socket has closed. A buffer that the kernel may still read is left to the garbage collector. */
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
    if (this.#options.joinsEnd()) writeLast(this.#stream, bytes, this.#onWritten);
    else this.#stream.write(bytes, this.#onWritten);
  }

  #afterWrite(): void {
    const sent = this.#sending;
    if (sent === null || this.#stream.writableLength > 0) return;
    this.#sending = null;
    this.#pool.release(sent);
    if (this.#options.maySend()) this.flush();
  }
}

/** Concatenates into a dedicated buffer, which the pool may take over after it was sent. */
function joined(parts: readonly Uint8Array[]): Buffer {
  const bytes = Buffer.allocUnsafeSlow(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}
