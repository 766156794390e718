/** Reads and skips the values of a JSON attribute. */
import { isDigit, isSpace } from "./characters.ts";
import { parseDouble, readDouble } from "../../arguments/double.ts";
import { areEqual, Operand } from "./operand.ts";

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const OPEN_ARRAY = 0x5b;
const CLOSE_ARRAY = 0x5d;
const TRUE = Buffer.from("true");
const FALSE = Buffer.from("false");
const NULL = Buffer.from("null");

/** Skips JSON without parsing it. The functions return the end of the token at `at`, or -1 if it is malformed. */
export function skipSpaces(json: Buffer, at: number, end: number): number {
  while (at < end && isSpace(json[at])) at++;
  return at;
}

/** `at` is the opening quote. */
export function skipText(json: Buffer, at: number, end: number): number {
  for (let next = at + 1; next < end; next++) {
    const byte = json[next];
    if (byte === QUOTE) return next + 1;
    if (byte === BACKSLASH) next++;
  }
  return -1;
}

export function skipValue(json: Buffer, at: number, end: number): number {
  if (at === end) return -1;
  switch (json[at]) {
    case QUOTE:
      return skipText(json, at, end);
    case OPEN_OBJECT:
      return skipBrackets(json, at, end, CLOSE_OBJECT);
    case OPEN_ARRAY:
      return skipBrackets(json, at, end, CLOSE_ARRAY);
    case TRUE[0]:
      return skipWord(json, at, end, TRUE);
    case FALSE[0]:
      return skipWord(json, at, end, FALSE);
    case NULL[0]:
      return skipWord(json, at, end, NULL);
    default: {
      const numberEnd = skipNumber(json, at, end);
      return numberEnd === at ? -1 : numberEnd;
    }
  }
}

function skipWord(json: Buffer, at: number, end: number, word: Buffer): number {
  const wordEnd = at + word.length;
  return wordEnd <= end && json.compare(word, 0, word.length, at, wordEnd) === 0 ? wordEnd : -1;
}

/** Skips any run of characters that can occur in a number. */
function skipNumber(json: Buffer, at: number, end: number): number {
  while (at < end && isOfNumber(json[at])) at++;
  return at;
}

/** Ignores brackets of the other kind, which valid JSON nests inside these. */
function skipBrackets(json: Buffer, at: number, end: number, close: number): number {
  const open = json[at];
  let depth = 0;
  for (let next = at; next < end; next++) {
    const byte = json[next];
    if (byte === open) depth++;
    else if (byte === close) depth--;
    else if (byte === QUOTE) {
      next = skipText(json, next, end) - 1;
      if (next < 0) return -1;
    }
    if (depth === 0) return next + 1;
  }
  return -1;
}

function isOfNumber(byte: number): boolean {
  // Plus, minus, point, e and E.
  return isDigit(byte) || byte === 0x2b || byte === 0x2d || byte === 0x2e || (byte | 0x20) === 0x65;
}

/** Further characters of a number are ignored. */
const NUMBER_BYTES_MAX = 255;
const BEHIND_WORDS: ReadonlySet<number> = new Set(Buffer.from(",]}"));
/** Other escaped characters stand for themselves. */
const ESCAPED: ReadonlyMap<number, number> = new Map([
  [0x6e, 0x0a],
  [0x72, 0x0d],
  [0x74, 0x09],
]);

// Parses a scalar in an attribute: a number, a string, a boolean (as 1 or 0) or null.

/** Returns the end of the scalar, or -1 if there is none. */
export function readScalar(json: Buffer, at: number, end: number, into: Operand): number {
  if (at === end) return -1;
  switch (json[at]) {
    case QUOTE:
      return readText(json, at, end, into);
    case TRUE[0]:
      into.setNumber(1);
      return wordEnd(json, at, end, TRUE);
    case FALSE[0]:
      into.setNumber(0);
      return wordEnd(json, at, end, FALSE);
    case NULL[0]:
      into.setNull();
      return wordEnd(json, at, end, NULL);
    default:
      return readNumber(json, at, end, into);
  }
}

function wordEnd(json: Buffer, at: number, end: number, word: Buffer): number {
  const last = skipWord(json, at, end, word);
  const isAlone = last === end || isSpace(json[last]) || BEHIND_WORDS.has(json[last]);
  return last >= 0 && isAlone ? last : -1;
}

function readNumber(json: Buffer, at: number, end: number, into: Operand): number {
  const first = json[at];
  // A number may start with a sign, but not with a decimal point.
  if (!isDigit(first) && first !== 0x2b && first !== 0x2d) return -1;
  const last = skipNumber(json, at, Math.min(end, at + NUMBER_BYTES_MAX));
  const plain = parseDouble(json, at, last);
  const value = Number.isNaN(plain) ? readDouble(json.toString("latin1", at, last)) : plain;
  if (Number.isNaN(value)) return -1;
  into.setNumber(value);
  return last;
}

function readText(json: Buffer, at: number, end: number, into: Operand): number {
  const last = skipText(json, at, end);
  if (last < 0) return -1;
  let escape = at + 1;
  while (escape < last && json[escape] !== BACKSLASH) escape++;
  if (escape === last) into.setText(json, at + 1, last - 1);
  else {
    const text = unescaped(json, at + 1, last - 1);
    into.setText(text, 0, text.length);
  }
  return last;
}

function unescaped(json: Buffer, start: number, end: number): Buffer {
  const text = Buffer.allocUnsafe(end - start);
  let length = 0;
  for (let at = start; at < end; at++) {
    if (json[at] === BACKSLASH) {
      at++;
      text[length++] = ESCAPED.get(json[at]) ?? json[at];
    } else text[length++] = json[at];
  }
  return text.subarray(0, length);
}

const OPEN = 0x5b;
const CLOSE = 0x5d;
const COMMA = 0x2c;

/** Called for each element of the outermost array; returning true stops the scan. A nested array compares as 0. */
type Visit = (element: Operand) => boolean;

// Arrays in attributes. They stay JSON text, because expressions only test membership.

/** The end of the array at `at`; -1 if it is malformed or contains an object. */
export function arrayEnd(json: Buffer, at: number, end: number): number {
  return walkArray(json, at, end, () => false);
}

export function hasElement(array: Operand, wanted: Operand): boolean {
  let isFound = false;
  walkArray(array.bytes, array.start, array.end, (element) => {
    isFound = areEqual(wanted, element);
    return isFound;
  });
  return isFound;
}

/** Tracks the depth instead of recursing, so that deep nesting cannot overflow the stack. */
function walkArray(json: Buffer, start: number, end: number, visit: Visit): number {
  const element = new Operand();
  let depth = 0;
  let at = start;
  for (;;) {
    if (at === end) return -1;
    if (json[at] === OPEN) {
      depth++;
      at = skipSpaces(json, at + 1, end);
      if (at === end || json[at] !== CLOSE) continue;
    } else {
      at = readScalar(json, at, end, element);
      if (at < 0) return -1;
      if (depth === 1 && visit(element)) return at;
      at = skipSpaces(json, at, end);
    }
    while (at < end && json[at] === CLOSE) {
      at++;
      if (--depth === 0) return at;
      if (depth === 1 && visit(element.setArray(json, start, at))) return at;
      at = skipSpaces(json, at, end);
    }
    if (at === end || json[at] !== COMMA) return -1;
    at = skipSpaces(json, at + 1, end);
  }
}
