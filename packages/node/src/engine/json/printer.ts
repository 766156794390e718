/** Prints JSON text as RedisJSON does. */
import {
  JsonError,
  BYTES_PER_STEP,
  DEPTH_MAX,
  DOCUMENT_BYTES_MAX,
  MEMBER_NAME_BYTES_MAX,
  NO_CHARGE,
  type Charge,
} from "./limits.ts";
import { NAME_TOO_LONG, TOO_DEEP, TOO_LARGE } from "./parser.ts";
import { isNumber, WholeFloat, type JsonNumber, type JsonValue } from "./value.ts";

/** The byte strings that JSON.GET puts before each level, after each element and after each colon. */
export interface Layout {
  readonly indent: string;
  readonly newline: string;
  readonly space: string;
}

export const COMPACT: Layout = { indent: "", newline: "", space: "" };

/** A reply may wrap documents in an object and an array, and may hold several of them. */
const REPLY_DEPTH_MAX = DEPTH_MAX + 2;
const REPLY_BYTES_MAX = 4 * DOCUMENT_BYTES_MAX;
/** Shorter texts are copied faster by a loop than by a native call. */
const NATIVE_COPY_MIN = 32;
const NUMBER_RUN_MAX = 512;

/** The escape sequence of each byte; empty if it needs none. */
const ESCAPED: readonly string[] = Array.from({ length: 256 }, (_, byte) => {
  const text = JSON.stringify(String.fromCharCode(byte)).slice(1, -1);
  return text.length > 1 ? text : "";
});

/**
 * The compact text of a value that is nested `depth` levels deep.
 * @throws JsonError if it would exceed a limit of documents, so `parseJson` accepts every result
 */
export function printJson(value: JsonValue, charge: Charge = NO_CHARGE, depth = 0): Buffer {
  return new Printer(COMPACT, false, charge).print(value, depth);
}

export function printReply(value: JsonValue, layout: Layout, charge: Charge): Buffer {
  return new Printer(layout, true, charge).print(value);
}

/** The shortest text that parses to the same number. A floating-point number always has a point or an exponent. */
function numberText(value: JsonNumber): string {
  if (value instanceof WholeFloat) {
    if (Math.abs(value.value) >= 1e16) return value.value.toExponential().replace("+", "");
    return Object.is(value.value, -0) ? "-0.0" : `${value.value}.0`;
  }
  return typeof value === "number" && isTiny(value) ? value.toExponential() : String(value);
}

function isTiny(value: number): boolean {
  return value !== 0 && Math.abs(value) < 1e-5;
}

/** `JSON.stringify` prints a run of these numbers in the same form as `numberText`, and several times faster. */
function endOfPlainNumbers(elements: readonly JsonValue[], start: number): number {
  const last = Math.min(start + NUMBER_RUN_MAX, elements.length);
  let end = start;
  for (; end < last; end++) {
    const element = elements[end];
    if (typeof element !== "number" || isTiny(element)) break;
  }
  return end;
}

class Printer {
  readonly #layout: Layout;
  readonly #isReply: boolean;
  readonly #charge: Charge;
  #buffer = Buffer.allocUnsafe(256);
  #length = 0;

  constructor(layout: Layout, isReply: boolean, charge: Charge) {
    this.#layout = layout;
    this.#isReply = isReply;
    this.#charge = charge;
  }

  print(value: JsonValue, depth = 0): Buffer {
    this.#charge(8, 384);
    this.#value(value, depth);
    return this.#buffer.subarray(0, this.#length);
  }

  #value(value: JsonValue, depth: number): void {
    this.#charge(2);
    if (typeof value === "string") return this.#string(value);
    if (isNumber(value)) {
      if (!Number.isInteger(value)) this.#charge(8);
      return this.#write(numberText(value));
    }
    if (value === null || typeof value === "boolean") return this.#write(String(value));
    if (depth === (this.#isReply ? REPLY_DEPTH_MAX : DEPTH_MAX)) throw new JsonError(TOO_DEEP);
    const isArray = Array.isArray(value);
    let count = 0;
    this.#write(isArray ? "[" : "{");
    if (isArray) {
      while (count < value.length) {
        this.#separate(count > 0, depth + 1);
        const end = this.#layout === COMPACT ? endOfPlainNumbers(value, count) : count;
        if (end > count + 1) this.#numbers(value.slice(count, end));
        else this.#value(value[count], depth + 1);
        count = Math.max(end, count + 1);
      }
    } else {
      for (const [name, member] of value) {
        this.#separate(count++ > 0, depth + 1);
        this.#name(name);
        this.#value(member, depth + 1);
      }
    }
    if (count > 0) this.#separate(false, depth);
    this.#write(isArray ? "]" : "}");
  }

  #numbers(numbers: readonly JsonValue[]): void {
    const text = JSON.stringify(numbers).slice(1, -1);
    this.#charge(4 + numbers.length + text.length / 4);
    this.#write(text);
  }

  #name(name: string): void {
    if (!this.#isReply && name.length > MEMBER_NAME_BYTES_MAX) throw new JsonError(NAME_TOO_LONG);
    this.#charge(3);
    this.#string(name);
    this.#write(":");
    this.#write(this.#layout.space);
  }

  #separate(hasComma: boolean, depth: number): void {
    if (hasComma) this.#write(",");
    if (this.#layout === COMPACT) return;
    this.#charge(1 + depth);
    this.#write(this.#layout.newline);
    for (let level = 0; level < depth; level++) this.#write(this.#layout.indent);
  }

  #string(text: string): void {
    this.#charge(text.length / BYTES_PER_STEP);
    this.#write('"');
    let start = 0;
    for (let at = 0; at < text.length; at++) {
      const byte = text.charCodeAt(at);
      if (byte >= 0x20 && byte !== 0x22 && byte !== 0x5c) continue;
      this.#charge(2);
      this.#write(text.slice(start, at));
      this.#write(ESCAPED[byte]);
      start = at + 1;
    }
    this.#write(text.slice(start));
    this.#write('"');
  }

  #write(text: string): void {
    const start = this.#length;
    this.#length += text.length;
    if (this.#length > this.#buffer.length) this.#grow(start);
    const buffer = this.#buffer;
    if (text.length >= NATIVE_COPY_MIN) buffer.write(text, start, "latin1");
    else for (let at = 0; at < text.length; at++) buffer[start + at] = text.charCodeAt(at);
  }

  #grow(usedBytes: number): void {
    const bytesMax = this.#isReply ? REPLY_BYTES_MAX : DOCUMENT_BYTES_MAX;
    if (this.#length > bytesMax) {
      throw new JsonError(
        this.#isReply ? `the reply exceeds the limit of ${bytesMax / 2 ** 20} MiB` : TOO_LARGE,
      );
    }
    const capacity = Math.min(Math.max(this.#length + 256, 2 * this.#buffer.length), bytesMax);
    this.#charge(4 + capacity / BYTES_PER_STEP / 2, capacity);
    const grown = Buffer.allocUnsafe(capacity);
    this.#buffer.copy(grown, 0, 0, usedBytes);
    this.#buffer = grown;
  }
}
