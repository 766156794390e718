/**
 * Decodes requests into offsets, without copying or creating strings.
 *
 *   multibulk   *2\r\n $3\r\nGET\r\n $1\r\nk\r\n          sent by client libraries
 *   inline      GET "a key"\r\n                           typed by people
 *
 * A request may arrive in any number of pieces. The state of an unfinished one is relative to its first byte, so the
 * bytes may move to another buffer between calls and are never scanned twice. Each connection has its own decoder, but
 * the `Argv` may be shared.
 * The `gate` can refuse a large, incomplete request by its first arguments. The rest of it is then skipped without
 * being buffered.
 */
import { Argv } from "./argv.ts";
import { splitInline } from "./inline.ts";

/**
 * Limits on requests. Exceeding one gives Redis's error text, and each has a test in
 * test/engine/resp/decoder-limits.test.ts.
 */
export type DecoderLimits = typeof DEFAULT_LIMITS;

/**
 * `multibulkMax` is Redis's limit from before 7.0. That version raised it to 2^31-1, which lets one request of empty
 * arguments take 16 GiB of bookkeeping. A write must fit in one log batch anyway.
 */
export const DEFAULT_LIMITS = {
  /** Bytes of an inline request, or of a `*n` or `$n` line, without its line end. Redis: PROTO_INLINE_MAX_SIZE. */
  inlineBytesMax: 64 * 1024,
  /** Arguments of one request. Redis 7.0 takes up to 2^31-1; see `DEFAULT_LIMITS`. */
  multibulkMax: 1024 * 1024,
  /** Bytes of one argument: proto-max-bulk-len. */
  bulkBytesMax: 64 * 1024 * 1024,
  /** Arguments of a request on a connection that has not authenticated (CVE-2021-32675). */
  unauthenticatedMultibulkMax: 10,
  /** Bytes of one argument on a connection that has not authenticated (CVE-2021-32675). */
  unauthenticatedBulkBytesMax: 16 * 1024,
  /**
   * Bytes of a request that are buffered before its permissions are checked (`RequestGate`). Smaller requests are
   * always read whole, so that their reply does not depend on how the network split them.
   */
  uncheckedBytesMax: 16 * 1024,
};

/** For requests read from the log. A committed request must always decode, whatever the client limits are. */
export const LOG_LIMITS: Readonly<DecoderLimits> = {
  ...DEFAULT_LIMITS,
  multibulkMax: 2 ** 31 - 1,
  bulkBytesMax: 2 ** 31 - 1,
};

/**
 * Checks a large request before it is buffered, so that a client without permission cannot make the node hold half a
 * gigabyte of arguments (CVE-2025-46686).
 */
export interface RequestGate {
  /**
   * Returns null to accept the request, or else the error reply. `argv` holds the complete arguments so far; if there
   * are none, the first is too large for a command name. `argumentCount` is the announced total.
   */
  evaluate(argv: Argv, argumentCount: number): string | null;
}

/** The request is incomplete. Call again with the same first byte and more input. */
export const NEED_MORE = -1;
/** The input is invalid. Reply with `errorText` and close the connection; the decoder is unusable. */
export const PROTOCOL_ERROR = -2;

const CARRIAGE_RETURN = 0x0d;
const LINE_FEED = 0x0a;
const STAR = 0x2a;
const DOLLAR = 0x24;

/** Special results of line parsing, outside the range of valid integers. */
const LINE_INCOMPLETE = -Infinity;
const LINE_INVALID = Infinity;
/** Digits that the fast path reads. */
const FAST_DIGITS_MAX = 15;
/** After a request with more arguments than this, its offset arrays are freed. */
const PARTIAL_ARGUMENTS_KEPT = 1024;

export class Decoder {
  /** May be changed at any time, with effect from the next line. */
  limits: Readonly<DecoderLimits>;
  /** If false, the stricter limits for unauthenticated clients apply. */
  authenticated = true;

  /** Checks large requests; null accepts all. */
  gate: RequestGate | null = null;

  /** The error to pass to `Reply.error` after PROTOCOL_ERROR. */
  errorText = "";
  /**
   * The error reply if the gate refused the request that `decode` just returned, or else null. `argv` then holds the
   * arguments received so far, and must not be run.
   */
  refusalText: string | null = null;
  /** The gate has already checked the unfinished request. */
  #isGateChecked = false;
  /** Remaining arguments of a refused request, including the current one. */
  #skippedArguments = 0;
  /** Remaining bytes of the argument being skipped, with its line end; 0 before its `$n` line is read. */
  #skippedBytes = 0;
  /** Whether the last request was inline. Its bytes are then not RESP, so encode `argv` (multibulk.ts) for the log. */
  isInline = false;
  /**
   * After NEED_MORE: the minimum size of the request. It covers the whole current argument, so that a buffer needs to
   * grow only once for it, and it is bounded by the limits.
   */
  requiredBytes = 0;

  /** The offset of the next line or argument in the unfinished request; 0 at its start. */
  #position = 0;
  /** Remaining arguments; -1 before the `*n` line is read. */
  #remaining = -1;
  /** The length of the current argument; -1 before its `$n` line is read. */
  #bulkLength = -1;
  /** Bytes of the current line already searched for a line end. */
  #scanned = 0;
  /** The arguments of the unfinished request, relative to its first byte. */
  #partial: Argv | null = null;
  /** The position after the line just read. */
  #lineEnd = 0;

  constructor(limits: Readonly<DecoderLimits> = DEFAULT_LIMITS) {
    this.limits = limits;
  }

  /** Whether the rest of a refused request is still being skipped. */
  get isSkipping(): boolean {
    return this.#skippedArguments > 0;
  }

  /** Forgets an unfinished request. */
  reset(): void {
    this.#isGateChecked = false;
    this.#skippedArguments = 0;
    this.#skippedBytes = 0;
    this.#position = 0;
    this.#remaining = -1;
    this.#bulkLength = -1;
    this.#scanned = 0;
    this.requiredBytes = 0;
    const partial = this.#partial;
    if (partial !== null) {
      if (partial.starts.length > PARTIAL_ARGUMENTS_KEPT) this.#partial = null;
      else partial.count = 0;
    }
  }

  /**
   * Decodes the request that starts at `buffer[from]`, with input available up to `to`.
   * Returns its end, NEED_MORE or PROTOCOL_ERROR. An empty request (`*0` or an empty line) sets `argv.count` to 0 and
   * gets no reply. `argv` refers to `buffer`, except for an inline request with quotes, which has its own buffer.
   * A refused request ends with the available input and sets `refusalText`. Its remaining bytes are returned as empty
   * requests.
   */
  decode(buffer: Buffer, from: number, to: number, argv: Argv): number {
    this.refusalText = null;
    if (from >= to) {
      this.requiredBytes = 1;
      return NEED_MORE;
    }
    if (this.#skippedArguments > 0) return this.#skip(buffer, from, to, argv);
    if (buffer[from] === STAR) return this.#decodeMultibulk(buffer, from, to, argv);
    return this.#decodeInline(buffer, from, to, argv);
  }

  #decodeMultibulk(buffer: Buffer, from: number, to: number, argv: Argv): number {
    let at = from + this.#position;
    let remaining = this.#remaining;
    let bulkLength = this.#bulkLength;
    const resumed = remaining >= 0;
    this.isInline = false;

    if (!resumed) {
      const count = this.#readLine(buffer, from, to, "mbulk");
      if (count === LINE_INCOMPLETE)
        return this.#suspend(from, { at: from, remaining, bulkLength });
      if (count === LINE_INVALID) return PROTOCOL_ERROR;
      if (count > this.limits.multibulkMax)
        return this.#fail("invalid multibulk length", PROTOCOL_ERROR);
      if (!this.authenticated && count > this.limits.unauthenticatedMultibulkMax) {
        return this.#fail("unauthenticated multibulk length", PROTOCOL_ERROR);
      }
      remaining = count > 0 ? count : 0;
      at = this.#lineEnd;
    }

    // A request that arrives whole is decoded straight into `argv`; a resumed one into `#partial`.
    let target = argv;
    let base = 0;
    if (resumed && this.#partial !== null) {
      target = this.#partial;
      base = from;
    } else {
      argv.reset(buffer);
    }

    while (remaining > 0) {
      if (bulkLength < 0) {
        const length = at < to ? this.#readBulkLine(buffer, at, to) : LINE_INCOMPLETE;
        if (length === LINE_INCOMPLETE) break;
        if (length === LINE_INVALID) return PROTOCOL_ERROR;
        bulkLength = length;
        at = this.#lineEnd;
      }
      const next = at + bulkLength + 2;
      // As in Redis, the two bytes after an argument are assumed to be CRLF.
      if (next > to) break;
      target.push(at - base, at + bulkLength - base);
      at = next;
      bulkLength = -1;
      remaining -= 1;
    }
    if (remaining > 0) {
      const state = { at, remaining, bulkLength };
      this.#suspend(from, state);
      if (this.#needsGateCheck()) {
        if (target !== argv) moveArguments(target, argv, buffer, from);
        if (!this.#evaluate(argv, remaining)) return this.#beginSkipping(state, to);
      }
      if (target === argv) {
        const partial = (this.#partial ??= new Argv());
        moveArguments(argv, partial, partial.buffer, -from);
      }
      return NEED_MORE;
    }
    if (target !== argv) moveArguments(target, argv, buffer, from);
    if (this.#position !== 0 || this.#scanned !== 0) this.reset();
    return at;
  }

  // ---- refusing incomplete requests ----

  #needsGateCheck(): boolean {
    const isLarge = this.requiredBytes > this.limits.uncheckedBytesMax;
    return isLarge && this.gate !== null && !this.#isGateChecked;
  }

  /** Whether the unfinished request may be buffered. The gate is asked once, when the request becomes large. */
  #evaluate(argv: Argv, remaining: number): boolean {
    this.refusalText = this.gate!.evaluate(argv, argv.count + remaining);
    this.#isGateChecked = true;
    return this.refusalText === null;
  }

  /** Discards the received part of a refused request, and returns its end. */
  #beginSkipping(state: { at: number; remaining: number; bulkLength: number }, to: number): number {
    const { at, remaining, bulkLength } = state;
    // The search for a line end resumes where it stopped.
    const scanned = this.#scanned;
    this.reset();
    this.#skippedArguments = remaining;
    if (bulkLength < 0) {
      this.#scanned = scanned;
      return at;
    }
    this.#skippedBytes = at + bulkLength + 2 - to;
    return to;
  }

  /** Skips the available bytes of a refused request. */
  #skip(buffer: Buffer, from: number, to: number, argv: Argv): number {
    argv.reset(buffer);
    let at = from;
    while (at < to && this.#skippedArguments > 0) {
      if (this.#skippedBytes === 0) {
        const length = this.#readBulkLine(buffer, at, to);
        if (length === LINE_INVALID) return PROTOCOL_ERROR;
        if (length === LINE_INCOMPLETE) break;
        at = this.#lineEnd;
        this.#skippedBytes = length + 2;
      }
      const skipped = Math.min(this.#skippedBytes, to - at);
      at += skipped;
      this.#skippedBytes -= skipped;
      if (this.#skippedBytes === 0) this.#skippedArguments -= 1;
    }
    if (at > from) return at;
    this.requiredBytes = this.#scanned + 1;
    return NEED_MORE;
  }

  // ---- pieces ----------------------------------------------------------------------------------------------------

  /** Saves the state of the unfinished request. */
  #suspend(from: number, state: { at: number; remaining: number; bulkLength: number }): number {
    this.#position = state.at - from;
    this.#remaining = state.remaining;
    this.#bulkLength = state.bulkLength;
    this.requiredBytes =
      state.bulkLength >= 0
        ? this.#position + state.bulkLength + 2
        : this.#position + this.#scanned + 1;
    return NEED_MORE;
  }

  /** The length of the argument whose `$n` line starts at `at`. */
  #readBulkLine(buffer: Buffer, at: number, to: number): number {
    const length = this.#readLine(buffer, at, to, "bulk");
    if (length === LINE_INCOMPLETE || length === LINE_INVALID) return length;
    if (length < 0 || length > this.limits.bulkBytesMax) {
      return this.#fail("invalid bulk length", LINE_INVALID);
    }
    if (!this.authenticated && length > this.limits.unauthenticatedBulkBytesMax) {
      return this.#fail("unauthenticated bulk length", LINE_INVALID);
    }
    return length;
  }

  /** Parses the line at `start` (type byte, digits, line end) and sets `#lineEnd`. */
  #readLine(buffer: Buffer, start: number, to: number, what: "mbulk" | "bulk"): number {
    if (this.#scanned === 0 && (what === "mbulk" || buffer[start] === DOLLAR)) {
      const stop = start + FAST_DIGITS_MAX < to - 2 ? start + FAST_DIGITS_MAX : to - 2;
      let value = 0;
      for (let at = start + 1; at <= stop; at++) {
        const byte = buffer[at];
        if (byte === CARRIAGE_RETURN && at > start + 1) {
          this.#lineEnd = at + 2;
          return value;
        }
        // Only the number 0 may begin with a zero.
        if (byte < 0x30 || byte > 0x39 || (value === 0 && at > start + 1)) break;
        value = value * 10 + byte - 0x30;
      }
    }
    return this.#readLineCarefully(buffer, start, to, what);
  }

  /** The slow path, for incomplete, long, negative or invalid lines. It resumes the search for the line end. */
  #readLineCarefully(buffer: Buffer, start: number, to: number, what: "mbulk" | "bulk"): number {
    let at = start + this.#scanned;
    while (at < to && buffer[at] !== CARRIAGE_RETURN) at++;
    if (at - start > this.limits.inlineBytesMax) {
      return this.#fail(`too big ${what} count string`, LINE_INVALID);
    }
    if (at + 1 >= to) {
      this.#scanned = at - start;
      return LINE_INCOMPLETE;
    }
    this.#scanned = 0;
    if (what === "bulk" && buffer[start] !== DOLLAR) {
      const got = buffer.toString("latin1", start, start + 1);
      return this.#fail(`expected '$', got '${got}'`, LINE_INVALID);
    }
    const value = parseInteger(buffer, start + 1, at);
    if (value === LINE_INVALID) {
      const name = what === "mbulk" ? "multibulk" : "bulk";
      return this.#fail(`invalid ${name} length`, LINE_INVALID);
    }
    this.#lineEnd = at + 2;
    return value;
  }

  #decodeInline(buffer: Buffer, from: number, to: number, argv: Argv): number {
    let at = from + this.#scanned;
    while (at < to && buffer[at] !== LINE_FEED) at++;
    if (at - from > this.limits.inlineBytesMax) {
      return this.#fail("too big inline request", PROTOCOL_ERROR);
    }
    if (at === to) {
      this.#scanned = at - from;
      this.requiredBytes = this.#scanned + 1;
      return NEED_MORE;
    }
    const end = at > from && buffer[at - 1] === CARRIAGE_RETURN ? at - 1 : at;
    this.isInline = true;
    if (!splitInline(buffer, from, end, argv)) {
      return this.#fail("unbalanced quotes in request", PROTOCOL_ERROR);
    }
    if (this.#scanned !== 0) this.reset();
    return at + 1;
  }

  /** Sets `errorText`, and returns `result`. */
  #fail(reason: string, result: number): number {
    this.reset();
    this.errorText = `ERR Protocol error: ${reason}`;
    return result;
  }
}

/** Copies the ranges of `source` into `target`, with `shift` added to each offset. */
function moveArguments(source: Argv, target: Argv, buffer: Buffer, shift: number): void {
  target.reset(buffer);
  for (let index = 0; index < source.count; index++) {
    target.push(source.starts[index] + shift, source.ends[index] + shift);
  }
}

/** Redis's strict syntax: an optional minus, no plus, no leading zeros. More than 16 digits are invalid too. */
function parseInteger(buffer: Buffer, start: number, end: number): number {
  const negative = start < end && buffer[start] === 0x2d;
  const first = negative ? start + 1 : start;
  if (first === end || end - first > 16) return LINE_INVALID;
  if (buffer[first] === 0x30 && (negative || end - first > 1)) return LINE_INVALID;
  let value = 0;
  for (let at = first; at < end; at++) {
    const digit = buffer[at] - 0x30;
    if (digit < 0 || digit > 9) return LINE_INVALID;
    value = value * 10 + digit;
  }
  return negative ? -value : value;
}
