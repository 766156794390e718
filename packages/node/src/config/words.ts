/**
 * Splits a line of redis.conf into words, by the rules of Redis. Whitespace separates words. Double quotes support
 * escapes, and single quotes only \'. An escape such as \xc3 is one byte, so several may form one character.
 */
import { isUtf8 } from "node:buffer";
import { escapeBytes } from "@ferrite/acl";
import { isBlank, readWord } from "../engine/resp/inline.ts";

export interface Word {
  readonly text: string;
  /** The word's range in the line, including quotes. */
  readonly start: number;
  readonly end: number;
  readonly isQuoted: boolean;
}

export type ReadWords =
  | { readonly ok: true; readonly words: readonly Word[] }
  | { readonly ok: false; readonly problem: string };

export function readWords(line: string): ReadWords {
  const words: Word[] = [];
  const bytes = Buffer.from(line);
  const unescaped = Buffer.alloc(bytes.length);
  // `at` counts bytes, and `start` the characters of the line.
  for (let at = 0, start = 0; at < bytes.length;) {
    if (isBlank(bytes[at])) {
      at++;
      start++;
      continue;
    }
    const cursor = { at, length: 0 };
    if (!readWord(bytes, bytes.length, unescaped, cursor))
      return { ok: false, problem: "unbalanced quotes" };
    const word = unescaped.subarray(0, cursor.length);
    if (!isUtf8(word))
      return {
        ok: false,
        problem: "the escapes are not valid UTF-8 (for example, \\xc3\\xa4 is an ä)",
      };
    const written = bytes.toString("utf8", at, cursor.at);
    const end = start + written.length;
    words.push({ text: word.toString(), start, end, isQuoted: /["']/.test(written) });
    [at, start] = [cursor.at, end];
  }
  return { ok: true, words };
}

/** The inverse of `readWords`. Quotes a word only if necessary. */
export function joinWords(words: readonly string[]): string {
  return words.map(quoteWord).join(" ");
}

export function quoteWord(word: string): string {
  const isPlain = word !== "" && !/["'\\\s\p{Cc}]/u.test(word) && !word.startsWith("#");
  if (isPlain) return word;
  const escaped = word.replaceAll(/["\\]|\p{Cc}/gu, (character) => {
    if (character === '"' || character === "\\") return `\\${character}`;
    return escapeBytes(Buffer.from(character).toString("latin1"));
  });
  return `"${escaped}"`;
}
