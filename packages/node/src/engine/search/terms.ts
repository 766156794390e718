/** Turns texts into the words and tags that an index holds. All texts are byte strings. */
import { Buffer, isUtf8 } from "node:buffer";
import type { IndexDefinition, TagField, VectorField } from "./index-definition.ts";
import type { Vector } from "./query.ts";

/** Returns 0 if the key starts with the prefix, and otherwise a negative number if the prefix sorts first. */
export function comparePrefix(
  prefix: string,
  buffer: Uint8Array,
  start: number,
  end: number,
): number {
  for (let at = 0; at < prefix.length; at++) {
    const difference = start + at === end ? 1 : prefix.charCodeAt(at) - buffer[start + at];
    if (difference !== 0) return difference;
  }
  return 0;
}

/** Redis leaves these out of TEXT fields and queries unless the index has its own list. */
const DEFAULT_STOP_WORDS: ReadonlySet<string> = new Set(
  (
    "a is the an and are as at be but by for if in into it no not of on or such that their " +
    "then there these they this to was will with"
  ).split(" "),
);

/**
 * The UTF-8 of typographic punctuation, as a pattern: no-break and other spaces, dashes and the minus sign, curly quotes and
 * guillemets, and the ellipsis.
 */
export const TYPOGRAPHIC =
  "\u00c2[\u00a0\u00ab\u00bb]|\u00e2\u0080[\u0080-\u008a\u0090-\u0095\u0098-\u009f\u00a6\u00af\u00b9\u00ba]|\u00e2\u0088\u0092";
const ESCAPE_OR_TYPOGRAPHIC = new RegExp(`\\\\[^]|${TYPOGRAPHIC}`, "g");
/** Letters, digits, underscores, all bytes beyond ASCII, and whatever follows a backslash. */
const WORD = /(?:[\w\u0080-\u00ff]|\\[^])+/g;
const ESCAPE = /\\([^])/g;
const NOT_ASCII = /[\u0080-\u00ff]/;
/** Normalization takes quadratic time in a run of combining marks. No language needs more than 30 (UAX #15). */
const TOO_MANY_MARKS = /\p{M}{31}/u;

export function stopWordsOf({ stopWords }: IndexDefinition): ReadonlySet<string> {
  return stopWords === null ? DEFAULT_STOP_WORDS : new Set(stopWords);
}

export function isAscii(text: string): boolean {
  return !NOT_ASCII.test(text);
}

/** Applies `change` to the decoded text. Returns null if the bytes are not UTF-8. */
export function changeUtf8(text: string, change: (decoded: string) => string): string | null {
  const bytes = Buffer.from(text, "latin1");
  return isUtf8(bytes) ? Buffer.from(change(bytes.toString())).toString("latin1") : null;
}

function composed(text: string): string {
  return TOO_MANY_MARKS.test(text) ? text : text.normalize("NFC");
}

/** Lowercases UTF-8 and composes its accents. In other bytes it changes only ASCII letters. */
export function foldCase(text: string): string {
  if (isAscii(text)) return text.toLowerCase();
  return (
    // A final sigma would make a prefix differ from the start of the whole word.
    changeUtf8(text, (decoded) => composed(decoded.toLowerCase().replaceAll("ς", "σ"))) ??
    text.replaceAll(/[A-Z]/g, (letter) => letter.toLowerCase())
  );
}

/** Returns the words in their order, in lowercase and without stop words. */
export function wordsOf(text: string, stopWords: ReadonlySet<string>): string[] {
  const plain = isAscii(text)
    ? text
    : text.replaceAll(ESCAPE_OR_TYPOGRAPHIC, (found) => (found[0] === "\\" ? found : " "));
  const words: string[] = [];
  for (const word of foldCase(plain).match(WORD) ?? []) {
    if (!stopWords.has(word))
      words.push(word.includes("\\") ? word.replaceAll(ESCAPE, "$1") : word);
  }
  return words;
}

/** Composes accents, and lowercases the text unless the field is case-sensitive. */
export function foldTag(text: string, { isCaseSensitive }: TagField): string {
  if (!isCaseSensitive) return foldCase(text);
  return isAscii(text) ? text : (changeUtf8(text, composed) ?? text);
}

/** Returns a tag as the index holds it: folded and without surrounding whitespace. */
export function normalTag(tag: string, field: TagField): string {
  let start = 0;
  let end = tag.length;
  while (start < end && isSpace(tag.charCodeAt(start))) start++;
  while (start < end && isSpace(tag.charCodeAt(end - 1))) end--;
  return foldTag(tag.slice(start, end), field);
}

export function tagsOf(text: string, field: TagField): string[] {
  const parts = field.separator === "" ? [text] : text.split(field.separator);
  return parts.map((part) => normalTag(part, field)).filter((tag) => field.indexesEmpty || tag);
}

export function vectorTypeOf({
  dataType,
}: VectorField): Float32ArrayConstructor | Float64ArrayConstructor {
  return dataType === "FLOAT32" ? Float32Array : Float64Array;
}

/** Returns null if the blob has another length than the field's vectors, or a number that is not finite. */
export function vectorOfBlob(blob: Uint8Array, field: VectorField): Vector | null {
  const Numbers = vectorTypeOf(field);
  if (blob.length !== field.dimensions * Numbers.BYTES_PER_ELEMENT) return null;
  const vector = new Numbers(new Uint8Array(blob).buffer);
  for (const number of vector) if (!Number.isFinite(number)) return null;
  return vector;
}

function isSpace(code: number): boolean {
  return code === 0x20 || (code >= 0x09 && code <= 0x0d);
}
