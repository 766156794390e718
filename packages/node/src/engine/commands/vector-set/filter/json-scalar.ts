/** Parses a scalar in an attribute: a number, a string, a boolean (as 1 or 0) or null. */
import { parseDouble, readDouble } from "../../arguments/double.ts";
import { isDigit, isSpace } from "./characters.ts";
import { skipNumber, skipText, skipWord } from "./json-skip.ts";
import type { Operand } from "./operand.ts";

/** Further characters of a number are ignored. */
const NUMBER_BYTES_MAX = 255;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const TRUE = Buffer.from("true");
const FALSE = Buffer.from("false");
const NULL = Buffer.from("null");
const BEHIND_WORDS: ReadonlySet<number> = new Set(Buffer.from(",]}"));
/** Other escaped characters stand for themselves. */
const ESCAPED: ReadonlyMap<number, number> = new Map([
  [0x6e, 0x0a],
  [0x72, 0x0d],
  [0x74, 0x09],
]);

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
