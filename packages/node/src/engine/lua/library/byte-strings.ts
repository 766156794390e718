/** Builds byte strings, and converts between numbers and their big-endian bytes. */

/** Builders share this buffer, so only one can be in use at a time, and no script code may run meanwhile. */
const buffer = Buffer.allocUnsafeSlow(8192);
/** A longer text is appended as a whole, which V8 does without copying. */
const COPIED_LENGTH_MAX = 64;

/** Builds a byte string from many small pieces. Concatenation would allocate a tree node for each, and copy them later. */
export class StringBuilder {
  /** The bytes before those in the buffer. */
  #flushed = "";
  #buffered = 0;

  get length(): number {
    return this.#flushed.length + this.#buffered;
  }

  /** Appends the low eight bits. */
  byte(value: number): void {
    if (this.#buffered === buffer.length) this.#flush();
    buffer[this.#buffered++] = value;
  }

  /** Appends a text, or a part of it. */
  text(text: string, from = 0, end: number = text.length): void {
    const length = end - from;
    if (length > COPIED_LENGTH_MAX) {
      this.#flush();
      this.#flushed += text.slice(from, end);
      return;
    }
    if (this.#buffered + length > buffer.length) this.#flush();
    const start = this.#buffered;
    for (let at = 0; at < length; at++) buffer[start + at] = text.charCodeAt(from + at);
    this.#buffered = start + length;
  }

  finish(): string {
    this.#flush();
    return this.#flushed;
  }

  #flush(): void {
    this.#flushed += buffer.toString("latin1", 0, this.#buffered);
    this.#buffered = 0;
  }
}

/** Converts between numbers and big-endian byte strings. */
const bytes = new Uint8Array(8);
const view = new DataView(bytes.buffer);

/** NaN has the sign that 0/0 produces on x86. */
const NOT_A_NUMBER = "\xff\xf8\0\0\0\0\0\0";
const SHORT_NOT_A_NUMBER = "\xff\xc0\0\0";

/** The four bytes of the view from `at`. */
function viewWord(at: number): string {
  return String.fromCharCode(bytes[at], bytes[at + 1], bytes[at + 2], bytes[at + 3]);
}

function fillView(text: string, start: number, count: number): void {
  for (let at = 0; at < count; at++) bytes[at] = text.charCodeAt(start + at);
}

/** A byte of a 64-bit integer in two's complement. Rank 0 is the lowest, and those from 8 are 0. */
export function integerByte(value: number, rank: number): number {
  if (rank >= 8) return 0;
  return ((rank < 4 ? value : Math.floor(value / 2 ** 32)) >> (8 * (rank & 3))) & 255;
}

export function integerBytes(value: number, count: number): string {
  let text = "";
  for (let rank = count - 1; rank >= 0; rank--)
    text += String.fromCharCode(integerByte(value, rank));
  return text;
}

/** Of more than eight bytes, only the lowest eight count. */
export function readInteger(text: string, start: number, count: number, isSigned: boolean): number {
  const end = start + count;
  if (count <= 4) return readWord(text, start, end, isSigned);
  // Both halves are exact, so their sum is rounded once.
  const high = readWord(text, Math.max(start, end - 8), end - 4, isSigned);
  return high * 2 ** 32 + readWord(text, end - 4, end, false);
}

function readWord(text: string, start: number, end: number, isSigned: boolean): number {
  let value = 0;
  for (let at = start; at < end; at++) value = (value << 8) | text.charCodeAt(at);
  const unusedBits = 32 - 8 * (end - start);
  return isSigned ? (value << unusedBits) >> unusedBits : value >>> 0;
}

export function doubleBytes(value: number): string {
  if (Number.isNaN(value)) return NOT_A_NUMBER;
  view.setFloat64(0, value);
  return viewWord(0) + viewWord(4);
}

export function floatBytes(value: number): string {
  if (Number.isNaN(value)) return SHORT_NOT_A_NUMBER;
  view.setFloat32(0, value);
  return viewWord(0);
}

export function readDouble(text: string, start: number): number {
  fillView(text, start, 8);
  return view.getFloat64(0);
}

export function readFloat(text: string, start: number): number {
  fillView(text, start, 4);
  return view.getFloat32(0);
}
