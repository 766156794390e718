/** Parses JSON text (RFC 8259). `JSON.parse` would reorder members with numeric names and round 64-bit integers. */
import { isUtf8 } from "node:buffer";
import {
  JsonError,
  BYTES_PER_STEP,
  DEPTH_MAX,
  DOCUMENT_BYTES_MAX,
  MEMBER_NAME_BYTES_MAX,
  NO_CHARGE,
  type Charge,
} from "./limits.ts";
import {
  floatValue,
  integerValue,
  type JsonNumber,
  type JsonObject,
  type JsonValue,
} from "./value.ts";

/** Whether an argument starts with the byte order mark of UTF-8 or UTF-16, which some editors and shells put before a file's text. */
function startsWithByteOrderMark(bytes: Uint8Array): boolean {
  const pair = bytes.length < 2 ? 0 : (bytes[0] << 8) | bytes[1];
  return pair === 0xfffe || pair === 0xfeff || (pair === 0xefbb && bytes[2] === 0xbf);
}

export const TOO_DEEP = `recursion limit exceeded: JSON may be nested at most ${DEPTH_MAX} levels deep`;
export const TOO_LARGE = `the JSON text exceeds the limit of ${DOCUMENT_BYTES_MAX / 2 ** 20} MiB`;
export const NAME_TOO_LONG = `a member name exceeds the limit of ${MEMBER_NAME_BYTES_MAX} bytes`;

const NOT_UTF_8 = "the JSON text is not valid UTF-8";
const HAS_MARK = "the JSON text starts with a byte order mark; send it as UTF-8 without one";

const QUOTE = 0x22;
const PLUS = 0x2b;
const COMMA = 0x2c;
const MINUS = 0x2d;
const DOT = 0x2e;
const ZERO = 0x30;
const NINE = 0x39;
const COLON = 0x3a;
const OPEN_ARRAY = 0x5b;
const BACKSLASH = 0x5c;
const CLOSE_ARRAY = 0x5d;
const LOWER_E = 0x65;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const END = -1;

/** With so few digits, both the digits and the power of ten are exact doubles, so their quotient is rounded correctly. */
const EXACT_DIGITS_MAX = 15;
const POWERS_OF_TEN = Array.from({ length: EXACT_DIGITS_MAX + 1 }, (_, n) => Number(`1e${n}`));
const INTEGER_DIGITS_MAX = 20;
/** V8 copies a slice of a string up to this length. A longer slice would keep the whole text alive. */
const COPIED_SLICE_MAX = 12;

/** The rest of an array that has only numbers and begins with a decimal fraction. */
const FRACTIONS = /-?\d\.[-+\d.eE, ]*\]/y;
const FRACTIONS_BYTES_MIN = 64;

const ESCAPES: Readonly<Record<string, string>> = {
  '"': '"',
  "\\": "\\",
  "/": "/",
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
};

/**
 * Without `explainsErrors`, a byte order mark or a trailing comma is reported like any other unexpected byte.
 * @throws JsonError
 */
export function parseJson(
  bytes: Uint8Array,
  charge: Charge = NO_CHARGE,
  explainsErrors = true,
): JsonValue {
  if (bytes.length > DOCUMENT_BYTES_MAX) throw new JsonError(TOO_LARGE);
  charge(8 + (2 * bytes.length) / BYTES_PER_STEP, 2 * bytes.length);
  if (explainsErrors && startsWithByteOrderMark(bytes)) throw new JsonError(HAS_MARK);
  if (!isUtf8(bytes)) throw new JsonError(NOT_UTF_8);
  return new Parser(
    Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length),
    charge,
    explainsErrors,
  ).document();
}

/** Decodes the escape sequence whose backslash is at `at`. Returns its UTF-8 and its length in `text`, or null if it is invalid. */
export function escapeAt(text: string, at: number): readonly [string, number] | null {
  const simple = ESCAPES[text.charAt(at + 1)];
  if (simple !== undefined) return [simple, 2];
  const high = codeUnitAt(text, at);
  if (high < 0 || (high >= 0xdc00 && high < 0xe000)) return null;
  if (high < 0xd800 || high >= 0xe000) return [utf8Of(high), 6];
  const low = codeUnitAt(text, at + 6);
  if (low < 0xdc00 || low >= 0xe000) return null;
  return [utf8Of(0x10000 + ((high - 0xd800) << 10) + low - 0xdc00), 12];
}

function codeUnitAt(text: string, at: number): number {
  const escape = text.slice(at, at + 6);
  return /^\\u[0-9a-fA-F]{4}$/.test(escape) ? Number.parseInt(escape.slice(2), 16) : -1;
}

function utf8Of(point: number): string {
  const tail = (shift: number): number => 0x80 | ((point >> shift) & 0x3f);
  if (point < 0x80) return String.fromCharCode(point);
  if (point < 0x800) return String.fromCharCode(0xc0 | (point >> 6), tail(0));
  if (point < 0x10000) return String.fromCharCode(0xe0 | (point >> 12), tail(6), tail(0));
  return String.fromCharCode(0xf0 | (point >> 18), tail(12), tail(6), tail(0));
}

class Parser {
  readonly #bytes: Buffer;
  readonly #text: string;
  readonly #charge: Charge;
  readonly #explainsErrors: boolean;
  #at = 0;
  /** The digits of the current number as an integer. */
  #mantissa = 0;

  constructor(bytes: Buffer, charge: Charge, explainsErrors: boolean) {
    this.#bytes = bytes;
    this.#text = bytes.toString("latin1");
    this.#charge = charge;
    this.#explainsErrors = explainsErrors;
  }

  document(): JsonValue {
    const value = this.#value(0);
    if (this.#skipSpace() !== END) this.#fail("trailing characters");
    return value;
  }

  #value(depth: number, isElement = false): JsonValue {
    const byte = this.#skipSpace();
    this.#charge(2, 32);
    if (byte === MINUS || (byte >= ZERO && byte <= NINE)) return this.#number();
    if (byte === QUOTE) return this.#string();
    if (byte === OPEN_ARRAY || byte === OPEN_OBJECT) {
      if (depth === DEPTH_MAX) this.#fail(TOO_DEEP);
      this.#charge(8, 224);
      this.#at += 1;
      if (byte === OPEN_OBJECT) return this.#object(depth + 1);
      return this.#fractions() ?? this.#array(depth + 1);
    }
    if (this.#takeWord("true")) return true;
    if (this.#takeWord("false")) return false;
    if (this.#takeWord("null")) return null;
    if (isElement && byte === CLOSE_ARRAY && this.#explainsErrors) this.#fail("trailing comma");
    return this.#fail(byte === END ? "EOF while parsing a value" : "expected value");
  }

  /** Reads an embedding with `JSON.parse`, which is exact if every number has a fraction. Null leaves the array to `#array`. */
  #fractions(): number[] | null {
    FRACTIONS.lastIndex = this.#at;
    if (!FRACTIONS.test(this.#text)) return null;
    const end = FRACTIONS.lastIndex;
    const length = end - this.#at;
    if (length < FRACTIONS_BYTES_MIN) return null;
    this.#charge(length / 4, 6 * length);
    let numbers: number[];
    try {
      numbers = JSON.parse(this.#text.slice(this.#at - 1, end)) as number[];
    } catch (error) {
      // The general code reports the position.
      if (error instanceof SyntaxError) return null;
      throw error;
    }
    if (!numbers.every((number) => Number.isFinite(number) && !Number.isInteger(number)))
      return null;
    this.#at = end;
    return numbers;
  }

  #array(depth: number): JsonValue[] {
    const elements: JsonValue[] = [];
    if (this.#take(CLOSE_ARRAY)) return elements;
    do elements.push(this.#value(depth, true));
    while (this.#take(COMMA));
    if (!this.#take(CLOSE_ARRAY)) this.#fail("expected `,` or `]`");
    return elements;
  }

  #object(depth: number): JsonObject {
    const members: JsonObject = new Map();
    if (this.#take(CLOSE_OBJECT)) return members;
    do {
      const byte = this.#skipSpace();
      if (byte === CLOSE_OBJECT && this.#explainsErrors) this.#fail("trailing comma");
      if (byte !== QUOTE) this.#fail("key must be a string");
      this.#charge(8, 96);
      const name = this.#string();
      if (name.length > MEMBER_NAME_BYTES_MAX) this.#fail(NAME_TOO_LONG);
      if (!this.#take(COLON)) this.#fail("expected `:`");
      members.set(name, this.#value(depth));
    } while (this.#take(COMMA));
    if (!this.#take(CLOSE_OBJECT)) this.#fail("expected `,` or `}`");
    return members;
  }

  #string(): string {
    const bytes = this.#bytes;
    let result = "";
    for (let start = this.#at + 1; ;) {
      let at = start;
      while (at < bytes.length) {
        const byte = bytes[at];
        if (byte === QUOTE || byte === BACKSLASH || byte < 0x20) break;
        at += 1;
      }
      this.#at = at;
      if (at === bytes.length) this.#fail("EOF while parsing a string");
      if (bytes[at] < 0x20) this.#fail("control character found while parsing a string");
      result +=
        at - start <= COPIED_SLICE_MAX
          ? this.#text.slice(start, at)
          : bytes.toString("latin1", start, at);
      if (bytes[at] === QUOTE) break;
      const [decoded, length] = escapeAt(this.#text, at) ?? this.#fail("invalid escape");
      this.#charge(2 + length / 2, 96);
      result += decoded;
      start = at + length;
    }
    this.#at += 1;
    return result;
  }

  #number(): JsonNumber {
    const start = this.#at;
    const isNegative = this.#peek() === MINUS;
    if (isNegative) this.#at += 1;
    const hasLeadingZero = this.#peek() === ZERO;
    this.#mantissa = 0;
    const whole = this.#digits();
    if (hasLeadingZero && whole > 1) this.#fail("invalid number");
    let fraction = 0;
    if (this.#peek() === DOT) {
      this.#at += 1;
      fraction = this.#digits();
    }
    const hasExponent = (this.#peek() | 0x20) === LOWER_E;
    if (hasExponent) {
      this.#at += 1;
      if (this.#peek() === PLUS || this.#peek() === MINUS) this.#at += 1;
      this.#digits();
    } else if (whole + fraction <= EXACT_DIGITS_MAX) {
      const value = (isNegative ? -this.#mantissa : this.#mantissa) / POWERS_OF_TEN[fraction];
      return fraction > 0 || Object.is(value, -0) ? floatValue(value) : value;
    }
    const text = this.#text.slice(start, this.#at);
    // Longer numbers can need arbitrary precision to be rounded.
    this.#charge(text.length > 25 ? 40 + text.length / 4 : 6);
    if (!hasExponent && fraction === 0 && whole <= INTEGER_DIGITS_MAX) {
      return integerValue(BigInt(text));
    }
    const value = Number(text);
    return Number.isFinite(value) ? floatValue(value) : this.#fail("number out of range");
  }

  /** Reads at least one digit and returns the digit count. */
  #digits(): number {
    const bytes = this.#bytes;
    const start = this.#at;
    let at = start;
    let mantissa = this.#mantissa;
    for (; at < bytes.length && bytes[at] >= ZERO && bytes[at] <= NINE; at++) {
      mantissa = mantissa * 10 + (bytes[at] - ZERO);
    }
    if (at === start) this.#fail("invalid number");
    this.#mantissa = mantissa;
    this.#at = at;
    return at - start;
  }

  #peek(): number {
    return this.#at < this.#bytes.length ? this.#bytes[this.#at] : END;
  }

  /** Returns the next byte that is not white space, without consuming it. */
  #skipSpace(): number {
    for (; ; this.#at++) {
      const byte = this.#peek();
      if (byte !== 0x20 && byte !== 0x0a && byte !== 0x0d && byte !== 0x09) return byte;
    }
  }

  #take(byte: number): boolean {
    if (this.#skipSpace() !== byte) return false;
    this.#at += 1;
    return true;
  }

  #takeWord(word: string): boolean {
    if (!this.#text.startsWith(word, this.#at)) return false;
    this.#at += word.length;
    return true;
  }

  #fail(problem: string): never {
    const end = Math.min(this.#at + 1, this.#bytes.length);
    let line = 1;
    let lineStart = 0;
    for (let at = 0; at < this.#at; at++) {
      if (this.#bytes[at] !== 0x0a) continue;
      line += 1;
      lineStart = at + 1;
    }
    const position = `at line ${line} column ${end - lineStart}`;
    throw new JsonError(`${problem} ${position}`);
  }
}
