/**
 * Encodes replies as RESP2 or RESP3 into one growing buffer per client, without allocating per reply.
 * The buffer is taken from a pool with the first byte and handed over whole for one socket write, so an idle client
 * holds none.
 */
import { formatScore } from "./double.ts";
import { Chunk, CHUNK_BYTES_MIN, ChunkPool } from "./chunk-pool.ts";
import type { Reply } from "./reply.ts";

const CARRIAGE_RETURN = 0x0d;
const LINE_FEED = 0x0a;
const SPACE = 0x20;
const PLUS = 0x2b;
const MINUS = 0x2d;
const ZERO = 0x30;
const COLON = 0x3a;
const DOLLAR = 0x24;
const PARENTHESIS = 0x28;
const STAR = 0x2a;
const PERCENT = 0x25;
const TILDE = 0x7e;
const GREATER = 0x3e;
const COMMA = 0x2c;
const HASH = 0x23;
const EQUALS = 0x3d;
const UNDERSCORE = 0x5f;

const INTEGER_BOUND = 2 ** 63;
/** Type byte, 20 digits with a sign, line end. */
const HEADER_BYTES_MAX = 24;
/** The maximum overhead of a bulk string. */
const BULK_BYTES_BESIDES = HEADER_BYTES_MAX + 2;
/** Up to this size the buffer grows fourfold, so that a pipeline's replies are copied at most twice. */
const STEEP_GROWTH_BYTES_MAX = 16 * 1024;
/** Up to this length a loop copies faster than a native call (measured: 15 to 37 ns per call, 1 ns per byte). */
const LOOP_COPY_BYTES_MAX = 24;

/** A buffer up to this size is not checked against the request's memory budget, because it fits every budget. */
const METERED_BYTES_MIN = 1024 * 1024;

/** CRLF as a little-endian 16-bit word. */
const LINE_END = 0x0a0d;
/** The first four bytes of the bulk header for each length below 100. A two-digit header still needs its line feed. */
const HEADS: Int32Array = Int32Array.from({ length: 100 }, (_, length) =>
  Buffer.from(`$${length}\r\n`).readInt32LE(),
);

const NO_CHUNK = new Chunk(new ArrayBuffer(0));

export class RespReply implements Reply {
  protocol: 2 | 3 = 2;

  /** The output limit was exceeded. Pending replies are dropped, and the client must be disconnected. */
  hasOverflowed = false;
  /** `hasOverflowed` was set by `breakOff`. */
  isBrokenOff = false;
  /** Set during a read command. It may refuse a larger buffer by throwing. */
  budget: { checkReply(bytes: number): void } | null = null;
  readonly #pool: ChunkPool;
  readonly #bytesMax: () => number;
  #chunk: Chunk = NO_CHUNK;
  /** Cached fields of the chunk. */
  #buffer: Buffer = NO_CHUNK.bytes;
  #capacity = 0;
  writtenBytes = 0;

  /**
   * `bytesMax` limits the pending bytes and is consulted when the buffer grows, because one command can produce more
   * than fits in memory.
   */
  constructor(pool: ChunkPool = new ChunkPool(), bytesMax: () => number = () => Infinity) {
    this.#pool = pool;
    this.#bytesMax = bytesMax;
  }

  get pendingBytes(): number {
    return this.writtenBytes;
  }

  /** Takes all pending bytes for one socket write. The caller returns them to the pool once they are sent. */
  takePending(): Buffer {
    const taken = this.peekPending();
    this.#writeTo(NO_CHUNK);
    this.writtenBytes = 0;
    return taken;
  }

  /**
   * The pending bytes, without transferring ownership. For a synchronous write followed by `discard`, with no reply
   * added in between.
   */
  peekPending(): Buffer {
    return this.#chunk.front(this.writtenBytes);
  }

  /** The start of the next reply; see `truncate`. */
  mark(): number {
    return this.writtenBytes;
  }

  /**
   * Drops everything written since `mark`, for CLIENT REPLY SKIP or an aborted reply. A mark is invalid after
   * `takePending`.
   */
  truncate(mark: number): void {
    if (mark < this.writtenBytes) this.writtenBytes = mark;
    if (this.writtenBytes === 0) this.discard();
  }

  /** Drops all pending bytes and returns the buffer to the pool. */
  discard(): void {
    if (this.#capacity > 0) this.#pool.takeBack(this.#chunk);
    this.#writeTo(NO_CHUNK);
    this.writtenBytes = 0;
  }

  breakOff(): void {
    this.isBrokenOff = true;
    this.hasOverflowed = true;
  }

  ok(): void {
    this.#reserve(5);
    const buffer = this.#buffer;
    const at = this.writtenBytes;
    buffer[at] = PLUS;
    buffer[at + 1] = 0x4f;
    buffer[at + 2] = 0x4b;
    buffer[at + 3] = CARRIAGE_RETURN;
    buffer[at + 4] = LINE_FEED;
    this.writtenBytes = at + 5;
  }

  simple(text: string): void {
    this.#line(PLUS, text);
  }

  error(text: string): void {
    this.#line(MINUS, text, lengthWithoutLineEnd(text));
  }

  integer(value: number | bigint): void {
    if (typeof value === "bigint") this.#line(COLON, value.toString());
    else if (Math.abs(value) <= Number.MAX_SAFE_INTEGER) this.#header(COLON, value);
    else this.#inexactInteger(value);
  }

  bulk(bytes: Uint8Array): void {
    this.bulkRange(bytes, 0, bytes.length);
  }

  bulkRange(buffer: Uint8Array, start: number, end: number): void {
    const length = end - start;
    const at = this.bulkRoom(length);
    if (at < 0) return;
    const out = this.#buffer;
    if (length <= LOOP_COPY_BYTES_MAX) {
      for (let offset = 0; offset < length; offset++) out[at + offset] = buffer[start + offset]!;
    } else {
      // Unlike `set` with `subarray`, `copy` creates no view.
      Buffer.prototype.copy.call(buffer, out, at, start, end);
    }
  }

  bulkRoom(length: number): number {
    if (this.hasOverflowed) return -1;
    if (this.writtenBytes + length + BULK_BYTES_BESIDES > this.#capacity) {
      this.#reserve(length + BULK_BYTES_BESIDES);
    }
    const { words } = this.#chunk;
    let at = this.writtenBytes;
    if (length < 100) {
      // Fast path: most strings are this short, and a large reply has thousands.
      words.setInt32(at, HEADS[length], true);
      at += 4;
      if (length >= 10) words.setUint8(at++, LINE_FEED);
    } else {
      this.#header(DOLLAR, length);
      at = this.writtenBytes;
    }
    words.setInt16(at + length, LINE_END, true);
    this.writtenBytes = at + length + 2;
    return at;
  }

  get room(): DataView {
    return this.#chunk.words;
  }

  bulkText(text: string): void {
    const length = Buffer.byteLength(text);
    this.#reserve(length + HEADER_BYTES_MAX + 2);
    this.#header(DOLLAR, length);
    this.writtenBytes += this.#buffer.write(text, this.writtenBytes, length, "utf8");
    this.#lineEnd();
  }

  nullBulk(): void {
    if (this.protocol === 3) this.#null3();
    else this.#header(DOLLAR, -1);
  }

  nullArray(): void {
    if (this.protocol === 3) this.#null3();
    else this.#header(STAR, -1);
  }

  array(length: number): void {
    this.#header(STAR, length);
  }

  map(pairs: number): void {
    if (this.protocol === 3) this.#header(PERCENT, pairs);
    else this.#header(STAR, pairs * 2);
  }

  set(length: number): void {
    this.#header(this.protocol === 3 ? TILDE : STAR, length);
  }

  beginSet(): number {
    return this.writtenBytes;
  }

  endSet(begin: number, length: number): void {
    if (this.hasOverflowed) return;
    // Appends the header, then moves it in front of the elements.
    const end = this.writtenBytes;
    this.set(length);
    if (this.hasOverflowed) return;
    const headerBytes = this.writtenBytes - end;
    const header = Buffer.from(this.#buffer.subarray(end, this.writtenBytes));
    this.#buffer.copyWithin(begin + headerBytes, begin, end);
    this.#buffer.set(header, begin);
  }

  push(length: number): void {
    this.#header(this.protocol === 3 ? GREATER : STAR, length);
  }

  double(value: number): void {
    // Most scores are positive integers, which need no intermediate string. 0 is excluded because it may be -0.
    if (value <= 0 || !Number.isSafeInteger(value)) this.decimal(formatScore(value));
    else if (this.protocol === 3) this.#header(COMMA, value);
    else this.#bulkInteger(value);
  }

  decimal(text: string): void {
    if (this.protocol === 3) this.#line(COMMA, text);
    else this.bulkText(text);
  }

  boolean(value: boolean): void {
    if (this.protocol === 3) this.#line(HASH, value ? "t" : "f");
    else this.#header(COLON, value ? 1 : 0);
  }

  bigNumber(digits: string): void {
    if (this.protocol === 3) this.#line(PARENTHESIS, digits);
    else this.bulk(Buffer.from(digits, "latin1"));
  }

  verbatim(format: string, text: string | Uint8Array): void {
    const bytes = typeof text === "string" ? Buffer.from(text) : text;
    if (this.protocol === 2) return this.bulk(bytes);
    this.#reserve(bytes.length + HEADER_BYTES_MAX + 6);
    this.#header(EQUALS, bytes.length + 4);
    this.writtenBytes += this.#buffer.write(`${format}:`, this.writtenBytes, 4, "latin1");
    this.#buffer.set(bytes, this.writtenBytes);
    this.writtenBytes += bytes.length;
    this.#lineEnd();
  }

  /** Appends bytes that are already RESP, such as a reply that another node built. */
  raw(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#buffer.set(bytes, this.writtenBytes);
    this.writtenBytes += bytes.length;
  }

  /** Clamps to 64 bits, the most that clients can read. */
  #inexactInteger(value: number): void {
    if (Number.isNaN(value)) this.error("ERR the result is not a number");
    else if (value >= INTEGER_BOUND) this.integer(BigInt(INTEGER_BOUND) - 1n);
    else this.integer(BigInt(Math.max(value, -INTEGER_BOUND)));
  }

  #bulkInteger(value: number): void {
    const digits = countDigits(value);
    const at = this.bulkRoom(digits);
    if (at >= 0) writeDigits(this.#buffer, at + digits, value);
  }

  #null3(): void {
    this.#reserve(3);
    this.#buffer[this.writtenBytes] = UNDERSCORE;
    this.writtenBytes += 1;
    this.#lineEnd();
  }

  #header(type: number, value: number): void {
    this.#reserve(HEADER_BYTES_MAX);
    const buffer = this.#buffer;
    let at = this.writtenBytes;
    buffer[at++] = type;
    let rest = value;
    if (rest < 0) {
      buffer[at++] = MINUS;
      rest = -rest;
    }
    if (rest < 10) {
      buffer[at++] = ZERO + rest;
    } else {
      at += countDigits(rest);
      writeDigits(buffer, at, rest);
    }
    buffer[at] = CARRIAGE_RETURN;
    buffer[at + 1] = LINE_FEED;
    this.writtenBytes = at + 2;
  }

  #line(type: number, text: string, length: number = text.length): void {
    this.#reserve(length + 3);
    const buffer = this.#buffer;
    let at = this.writtenBytes;
    buffer[at++] = type;
    for (let index = 0; index < length; index++) {
      const code = text.charCodeAt(index);
      // A line end in the text could forge the next reply (CVE-2025-67733).
      const isLineEnd = code === CARRIAGE_RETURN || code === LINE_FEED;
      buffer[at++] = isLineEnd ? SPACE : code > 0xff ? 0x3f : code;
    }
    this.writtenBytes = at;
    this.#lineEnd();
  }

  /** The caller has reserved the room. */
  #lineEnd(): void {
    this.#buffer[this.writtenBytes] = CARRIAGE_RETURN;
    this.#buffer[this.writtenBytes + 1] = LINE_FEED;
    this.writtenBytes += 2;
  }

  #reserve(bytes: number): void {
    if (this.writtenBytes + bytes <= this.#capacity) return;
    if (
      this.writtenBytes + bytes > CHUNK_BYTES_MIN &&
      this.writtenBytes + bytes > this.#bytesMax()
    ) {
      this.hasOverflowed = true;
      this.discard();
    }
    if (this.writtenBytes + bytes > this.#capacity) this.#grow(this.writtenBytes + bytes);
  }

  #grow(bytes: number): void {
    const growth = this.#capacity < STEEP_GROWTH_BYTES_MAX ? 4 : 2;
    const capacity = Math.max(bytes, this.#capacity * growth);
    // The earlier buffers stay in memory until they are collected.
    if (capacity > METERED_BYTES_MIN) this.budget?.checkReply(capacity + 2 * this.writtenBytes);
    const next = this.#pool.acquire(capacity);
    if (this.writtenBytes > 0) this.#buffer.copy(next.bytes, 0, 0, this.writtenBytes);
    if (this.#capacity > 0) this.#pool.takeBack(this.#chunk);
    this.#writeTo(next);
  }

  #writeTo(chunk: Chunk): void {
    this.#chunk = chunk;
    this.#buffer = chunk.bytes;
    this.#capacity = chunk.bytes.length;
  }
}

/** Redis trims trailing line ends from an error before it turns the others into spaces. */
function lengthWithoutLineEnd(text: string): number {
  let length = text.length;
  while (length > 0) {
    const code = text.charCodeAt(length - 1);
    if (code !== CARRIAGE_RETURN && code !== LINE_FEED) break;
    length--;
  }
  return length;
}

function countDigits(value: number): number {
  let digits = 1;
  let bound = 10;
  while (value >= bound) {
    bound *= 10;
    digits++;
  }
  return digits;
}

/** Writes a positive integer so that its digits end at `end`. */
function writeDigits(buffer: Buffer, end: number, value: number): void {
  let digit = end;
  let rest = value;
  while (rest > 0x3fffffff) {
    const next = Math.floor(rest / 10);
    buffer[--digit] = ZERO + (rest - next * 10);
    rest = next;
  }
  let small = rest | 0;
  while (small > 0) {
    const next = (small / 10) | 0;
    buffer[--digit] = ZERO + (small - next * 10);
    small = next;
  }
}
