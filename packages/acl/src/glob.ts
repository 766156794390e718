/**
 * Glob patterns over bytes, with the meaning they have in Redis:
 *
 *   *        any bytes, also none        ?       one byte
 *   [abc]    one of                      [a-z]   one of a range (either way round)
 *   [^a]     none of                     \x      x itself
 *
 * An unclosed bracket extends to the end of the pattern. Only the last `*` backtracks, so a match costs at most the pattern's length
 * times the text's. Redis' recursive matcher took exponential time (CVE-2022-36021).
 */
const STAR = 0x2a;
const QUESTION = 0x3f;
const OPEN = 0x5b;
const CLOSE = 0x5d;
const CARET = 0x5e;
const DASH = 0x2d;
const BACKSLASH = 0x5c;

/** The longest pattern, which also bounds the steps per byte of the text. */
export const GLOB_BYTES_MAX: number = 4096;

export const PATTERN_TOO_LONG: string = `ERR pattern is too long (at most ${GLOB_BYTES_MAX} bytes)`;

export interface GlobOptions {
  readonly ignoreCase?: boolean;
  /** Replaces GLOB_BYTES_MAX where the caller has a limit of its own. */
  readonly bytesMax?: number;
  /**
   * False if the caller does not read `Glob.looks`, the count of examined bytes. Literal bytes after the last star are
   * then compared with the end of the text only.
   */
  readonly countsLooks?: boolean;
}

export class Glob {
  /** The pattern bytes that the last match examined. Scripts are charged for them, so the count must not change between releases. */
  looks = 0;
  readonly #pattern: Uint8Array;
  readonly #ignoreCase: boolean;
  /** The length of the pattern's literal prefix. */
  readonly #headBytes: number;
  /** The offset of the pattern's literal suffix, or -1 if `looks` is counted or case is ignored. */
  readonly #tailStart: number;
  /** The pattern offset after the element just matched. */
  #next = 0;

  /** The bytes must not change while the glob is in use. Throws RangeError beyond GLOB_BYTES_MAX. */
  constructor(pattern: Uint8Array, options: GlobOptions = {}) {
    if (pattern.length > (options.bytesMax ?? GLOB_BYTES_MAX))
      throw new RangeError(PATTERN_TOO_LONG);
    this.#pattern = pattern;
    this.#ignoreCase = options.ignoreCase ?? false;
    const special = this.#ignoreCase ? 0 : pattern.findIndex(isSpecial);
    this.#headBytes = special < 0 ? pattern.length : special;
    this.#tailStart =
      options.countsLooks === false && !this.#ignoreCase
        ? pattern.findLastIndex(isSpecial) + 1
        : -1;
  }

  /** True for a lone `*`, which needs no matching. */
  get matchesAll(): boolean {
    return this.#pattern.length === 1 && this.#pattern[0] === STAR;
  }

  /** Returns a prefix that all matching texts with the given one share, or null if no such text matches. Texts are byte strings. */
  narrow(prefix: string): string | null {
    const pattern = this.#pattern;
    let at = 0;
    for (let position = 0; position < prefix.length && pattern[at] !== STAR; position++) {
      if (at === pattern.length || !this.#matchesOne(at, prefix.charCodeAt(position))) return null;
      at = this.#next;
    }
    if (this.#headBytes <= prefix.length) return prefix;
    return String.fromCharCode(...pattern.subarray(0, this.#headBytes));
  }

  /** An upper bound of `looks` for a text of this length. */
  looksMax(textBytes: number): number {
    return this.#pattern.length + (this.#pattern.length - this.#headBytes) * textBytes;
  }

  /** Whether all of `text[start, end)` matches. As in Redis, an empty text matches only an empty pattern. */
  matches(text: Uint8Array, start: number, end: number): boolean {
    const pattern = this.#pattern;
    this.looks = 0;
    if (start === end) return pattern.length === 0;
    // Most patterns begin with a plain prefix.
    const headBytes = Math.min(this.#headBytes, end - start);
    const equal = equalBytes(pattern, 0, text, start, headBytes);
    this.looks = equal < headBytes ? equal + 1 : equal;
    return equal === headBytes && this.#matchesRest(headBytes, text, start + headBytes, end);
  }

  /** Matches the pattern from `first` on against `text[start, end)`. */
  #matchesRest(first: number, text: Uint8Array, start: number, end: number): boolean {
    const pattern = this.#pattern;
    const { length } = pattern;
    let at = first;
    let position = start;
    let retryAt = -1;
    let retryPosition = 0;
    while (position < end) {
      this.looks++;
      if (at < length && pattern[at] === STAR) {
        at = this.#behindStars(at);
        if (at === length) return true;
        if (at === this.#tailStart) return this.#hasTail(text, position, end);
        retryAt = at;
        retryPosition = position;
      } else if (at < length && this.#matchesOne(at, text[position])) {
        at = this.#next;
        position++;
      } else {
        if (retryAt < 0) return false;
        at = retryAt;
        position = ++retryPosition;
      }
    }
    return this.#behindStars(at) === length;
  }

  #hasTail(text: Uint8Array, start: number, end: number): boolean {
    const count = this.#pattern.length - this.#tailStart;
    return (
      count <= end - start &&
      equalBytes(this.#pattern, this.#tailStart, text, end - count, count) === count
    );
  }

  #behindStars(first: number): number {
    const pattern = this.#pattern;
    let at = first;
    while (at < pattern.length && pattern[at] === STAR) at++;
    this.looks += at - first;
    return at;
  }

  /** Matches one byte against the element at `at`, which must not be a star, and sets `#next`. */
  #matchesOne(at: number, byte: number): boolean {
    const pattern = this.#pattern;
    const element = pattern[at];
    this.#next = at + 1;
    if (element === QUESTION) return true;
    if (element === OPEN) return this.#matchesSet(at + 1, byte);
    const plain =
      element === BACKSLASH && at + 1 < pattern.length ? pattern[this.#next++] : element;
    return plain === byte || (this.#ignoreCase && this.#fold(plain) === this.#fold(byte));
  }

  /** Matches one byte against the set whose first byte after the bracket is at `first`. */
  #matchesSet(first: number, byte: number): boolean {
    const pattern = this.#pattern;
    const length = pattern.length;
    const isNegated = first < length && pattern[first] === CARET;
    let at = isNegated ? first + 1 : first;
    let isIn = false;
    while (at < length && pattern[at] !== CLOSE) {
      if (pattern[at] === BACKSLASH && at + 1 < length) {
        // Redis compares an escaped byte in a set exactly, even when ignoring case.
        if (pattern[at + 1] === byte) isIn = true;
        at += 2;
      } else if (at + 2 < length && pattern[at + 1] === DASH) {
        if (this.#isBetween(byte, pattern[at], pattern[at + 2])) isIn = true;
        at += 3;
      } else {
        if (this.#fold(pattern[at]) === this.#fold(byte)) isIn = true;
        at += 1;
      }
    }
    this.looks += at - first;
    this.#next = at < length ? at + 1 : length;
    return isIn !== isNegated;
  }

  /** Bytes are compared as C's signed characters: 0x80 to 0xff lie below 0. */
  #isBetween(byte: number, from: number, to: number): boolean {
    const value = toSigned(this.#fold(byte));
    // Redis sorts the two bounds before it converts them to lower case.
    const isReversed = toSigned(from) > toSigned(to);
    const low = toSigned(this.#fold(isReversed ? to : from));
    const high = toSigned(this.#fold(isReversed ? from : to));
    return value >= low && value <= high;
  }

  #fold(byte: number): number {
    return this.#ignoreCase && byte >= 0x41 && byte <= 0x5a ? byte | 0x20 : byte;
  }
}

/** How many of `count` bytes are equal before the first difference. */
function equalBytes(
  a: Uint8Array,
  aStart: number,
  b: Uint8Array,
  bStart: number,
  count: number,
): number {
  let equal = 0;
  while (equal < count && a[aStart + equal] === b[bStart + equal]) equal++;
  return equal;
}

function isSpecial(byte: number): boolean {
  return byte === STAR || byte === QUESTION || byte === OPEN || byte === BACKSLASH;
}

function toSigned(byte: number): number {
  return (byte << 24) >> 24;
}
