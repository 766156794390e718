/**
 * Splits an inline request into arguments, by the rules of redis-cli and the Redis server:
 *
 *   plain words      separated by white space
 *   "double quotes"  \n \r \t \b \a \xHH, and \ before any other character
 *   'single quotes'  only \' is special
 *
 * A quote may begin inside a word. A closing quote must be followed by white space or the end.
 */
import type { Argv } from "./argv.ts";

const DOUBLE_QUOTE = 0x22;
const SINGLE_QUOTE = 0x27;
const BACKSLASH = 0x5c;
const ESCAPES: Readonly<Record<string, number>> = { n: 0x0a, r: 0x0d, t: 0x09, b: 0x08, a: 0x07 };

/**
 * Fills `argv` with the words of `buffer[start, end)`. Without quotes they are ranges of `buffer`; otherwise they are
 * unescaped into a new one. Returns false if a quote is unclosed or not followed by white space.
 */
export function splitInline(buffer: Buffer, start: number, end: number, argv: Argv): boolean {
  for (let at = start; at < end; at++) {
    const byte = buffer[at];
    if (byte === DOUBLE_QUOTE || byte === SINGLE_QUOTE)
      return splitQuoted(buffer, start, end, argv);
  }
  argv.reset(buffer);
  let at = start;
  for (;;) {
    while (at < end && isBlank(buffer[at])) at++;
    if (at >= end) return true;
    const first = at;
    while (at < end && !endsWord(buffer[at])) at++;
    argv.push(first, at);
  }
}

function splitQuoted(buffer: Buffer, start: number, end: number, argv: Argv): boolean {
  // Unescaping never makes a word longer.
  const out = Buffer.allocUnsafe(end - start);
  argv.reset(out);
  const cursor = { at: start, length: 0 };
  for (;;) {
    while (cursor.at < end && isBlank(buffer[cursor.at])) cursor.at++;
    if (cursor.at >= end) return true;
    const first = cursor.length;
    if (!readWord(buffer, end, out, cursor)) return false;
    argv.push(first, cursor.length);
  }
}

interface Cursor {
  /** The read position. */
  at: number;
  /** Bytes written. */
  length: number;
}

/** Unescapes the word at `cursor` into `out`. Returns false if its quotes are not balanced. */
export function readWord(buffer: Buffer, end: number, out: Buffer, cursor: Cursor): boolean {
  // The open quote, if any.
  let quote: number | null = null;
  while (cursor.at < end) {
    const byte = buffer[cursor.at];
    if (quote === null && endsWord(byte)) return true;
    cursor.at++;
    if (byte === quote) return cursor.at === end || isBlank(buffer[cursor.at]);
    if (quote === null && (byte === DOUBLE_QUOTE || byte === SINGLE_QUOTE)) quote = byte;
    else if (
      byte === BACKSLASH &&
      cursor.at < end &&
      (quote === DOUBLE_QUOTE || buffer[cursor.at] === quote)
    ) {
      out[cursor.length++] = readEscape(buffer, end, cursor);
    } else out[cursor.length++] = byte;
  }
  return quote === null;
}

/** Consumes the one or three bytes after a backslash, and returns the byte that they stand for. */
function readEscape(buffer: Buffer, end: number, cursor: Cursor): number {
  const code = buffer[cursor.at++];
  if (code === 0x78 && cursor.at + 1 < end) {
    const high = hexValue(buffer[cursor.at]);
    const low = hexValue(buffer[cursor.at + 1]);
    if (high >= 0 && low >= 0) {
      cursor.at += 2;
      return high * 16 + low;
    }
  }
  return ESCAPES[String.fromCharCode(code)] ?? code;
}

function hexValue(byte: number): number {
  if (byte >= 0x30 && byte <= 0x39) return byte - 0x30;
  const lower = byte | 0x20;
  return lower >= 0x61 && lower <= 0x66 ? lower - 0x57 : -1;
}

/** Separators between words: space, \t \n \v \f \r. */
export function isBlank(byte: number): boolean {
  return byte === 0x20 || (byte >= 0x09 && byte <= 0x0d);
}

/** Redis keeps \v and \f inside words, although it skips them between words. */
function endsWord(byte: number): boolean {
  return byte === 0x20 || byte === 0x09 || byte === 0x0a || byte === 0x0d;
}
