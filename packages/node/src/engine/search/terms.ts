/** Turns texts into the words and tags that an index holds. All texts are byte strings. */
import { Buffer, isUtf8 } from "node:buffer";
import type { IndexDefinition, TagField, VectorField } from "./index-definition.ts";

/** Redis leaves these out of TEXT fields and queries unless the index has its own list. */
export const DEFAULT_STOP_WORDS: ReadonlySet<string> = new Set(
  (
    "a is the an and are as at be but by for if in into it no not of on or such that their " +
    "then there these they this to was will with"
  ).split(" "),
);

/** Letters, digits, underscores, all bytes beyond ASCII, and whatever follows a backslash. */
const WORD = /(?:[\w\u0080-\u00ff]|\\[^])+/g;
const ESCAPE = /\\([^])/g;
const NOT_ASCII = /[\u0080-\u00ff]/;

export function stopWordsOf({ stopWords }: IndexDefinition): ReadonlySet<string> {
  return stopWords === null ? DEFAULT_STOP_WORDS : new Set(stopWords);
}

/** Lowercases UTF-8. In other bytes it changes only ASCII letters. */
export function foldCase(text: string): string {
  if (!NOT_ASCII.test(text)) return text.toLowerCase();
  const bytes = Buffer.from(text, "latin1");
  if (!isUtf8(bytes)) return text.replaceAll(/[A-Z]/g, (letter) => letter.toLowerCase());
  // A final sigma would make a prefix differ from the start of the whole word.
  return Buffer.from(bytes.toString().toLowerCase().replaceAll("ς", "σ")).toString("latin1");
}

/** The words of a text in order, in lower case and without stop words. */
export function wordsOf(text: string, stopWords: ReadonlySet<string>): string[] {
  const words: string[] = [];
  for (const word of foldCase(text).match(WORD) ?? []) {
    if (!stopWords.has(word))
      words.push(word.includes("\\") ? word.replaceAll(ESCAPE, "$1") : word);
  }
  return words;
}

/** One tag as the index holds it: without surrounding whitespace, and in lowercase unless the field is case-sensitive. */
export function normalTag(tag: string, field: TagField): string {
  let start = 0;
  let end = tag.length;
  while (start < end && isSpace(tag.charCodeAt(start))) start++;
  while (start < end && isSpace(tag.charCodeAt(end - 1))) end--;
  const trimmed = tag.slice(start, end);
  return field.isCaseSensitive ? trimmed : foldCase(trimmed);
}

export function tagsOf(text: string, field: TagField): string[] {
  const parts = field.separator === "" ? [text] : text.split(field.separator);
  return parts.map((part) => normalTag(part, field)).filter((tag) => field.indexesEmpty || tag);
}

/** Null if the blob has another length than the field's vectors, or a number that is not finite as a 32-bit float. */
export function vectorOfBlob(blob: Uint8Array, field: VectorField): Float32Array | null {
  const Numbers = field.dataType === "FLOAT32" ? Float32Array : Float64Array;
  if (blob.length !== field.dimensions * Numbers.BYTES_PER_ELEMENT) return null;
  const given = new Numbers(new Uint8Array(blob).buffer);
  const vector = given instanceof Float32Array ? given : new Float32Array(given);
  for (const number of vector) if (!Number.isFinite(number)) return null;
  return vector;
}

function isSpace(code: number): boolean {
  return code === 0x20 || (code >= 0x09 && code <= 0x0d);
}
