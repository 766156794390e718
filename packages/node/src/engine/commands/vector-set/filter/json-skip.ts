/** Skips JSON without parsing it. The functions return the end of the token at `at`, or -1 if it is malformed. */
import { isDigit, isSpace } from "./characters.ts";

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const OPEN_ARRAY = 0x5b;
const CLOSE_ARRAY = 0x5d;
const TRUE = Buffer.from("true");
const FALSE = Buffer.from("false");
const NULL = Buffer.from("null");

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

export function skipWord(json: Buffer, at: number, end: number, word: Buffer): number {
  const wordEnd = at + word.length;
  return wordEnd <= end && json.compare(word, 0, word.length, at, wordEnd) === 0 ? wordEnd : -1;
}

/** Skips any run of characters that can occur in a number. */
export function skipNumber(json: Buffer, at: number, end: number): number {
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
