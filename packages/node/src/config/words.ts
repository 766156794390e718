/**
 * Splits a line of redis.conf into words, by the rules of Redis. Whitespace separates words. Double quotes support
 * escapes, and single quotes only \'. An escape such as \xc3 is one byte, so several may form one character.
 */
import { isUtf8 } from "node:buffer";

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
  let at = 0;
  while (at < line.length) {
    if (isBlank(line[at])) {
      at++;
      continue;
    }
    const reader = new WordReader(line, at);
    const problem = reader.read();
    if (problem !== null) return { ok: false, problem };
    const { text, end, isQuoted } = reader;
    words.push({ text, start: at, end, isQuoted });
    at = end;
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
    const bytes = Buffer.from(character, "utf8");
    return [...bytes].map((byte) => `\\x${byte.toString(16).padStart(2, "0")}`).join("");
  });
  return `"${escaped}"`;
}

const UNBALANCED = "unbalanced quotes";
const HIGH_BYTE = 0x80;
const ESCAPES: Readonly<Record<string, string>> = {
  n: "\n",
  r: "\r",
  t: "\t",
  b: "\b",
  a: "\u0007",
};

/** Reads one word. Escaped bytes are collected separately until the whole word can be validated as UTF-8. */
class WordReader {
  readonly #line: string;
  text = "";
  end: number;
  isQuoted = false;
  #bytes: Buffer[] = [];

  constructor(line: string, start: number) {
    this.#line = line;
    this.end = start;
  }

  /** Returns the syntax error, or null. */
  read(): string | null {
    const line = this.#line;
    this.#readPlain();
    if (this.end < line.length && !isBlank(line[this.end])) {
      const character = line[this.end];
      this.end++;
      this.isQuoted = true;
      const isClosed = character === '"' ? this.#readDoubleQuoted() : this.#readSingleQuoted();
      const isEnd = this.end >= line.length || isBlank(line[this.end]);
      if (!isClosed || !isEnd) return UNBALANCED;
    }
    return this.#joinBytes();
  }

  /** Reads up to a quote, whitespace or the end of the line. */
  #readPlain(): void {
    const line = this.#line;
    const start = this.end;
    while (this.end < line.length && !isBlank(line[this.end])) {
      if (line[this.end] === '"' || line[this.end] === "'") break;
      this.end++;
    }
    this.text = line.slice(start, this.end);
  }

  #readDoubleQuoted(): boolean {
    const line = this.#line;
    while (this.end < line.length) {
      const character = line[this.end] ?? "";
      this.end++;
      if (character === '"') return true;
      if (character === "\\" && this.end < line.length) this.#readEscape();
      else this.text += character;
    }
    return false;
  }

  #readEscape(): void {
    const escaped = this.#line[this.end] ?? "";
    const hex = /^x([0-9a-fA-F]{2})/.exec(this.#line.slice(this.end, this.end + 3));
    if (hex === null) {
      this.text += ESCAPES[escaped] ?? escaped;
      this.end++;
      return;
    }
    this.end += 3;
    const byte = Number.parseInt(hex[1] ?? "", 16);
    if (byte < HIGH_BYTE) this.text += String.fromCharCode(byte);
    else {
      this.#bytes.push(Buffer.from(this.text, "utf8"), Buffer.of(byte));
      this.text = "";
    }
  }

  #readSingleQuoted(): boolean {
    const line = this.#line;
    while (this.end < line.length) {
      const character = line[this.end] ?? "";
      const isEscapedQuote = character === "\\" && line[this.end + 1] === "'";
      this.end += isEscapedQuote ? 2 : 1;
      if (character === "'") return true;
      this.text += isEscapedQuote ? "'" : character;
    }
    return false;
  }

  #joinBytes(): string | null {
    if (this.#bytes.length === 0) return null;
    const bytes = Buffer.concat([...this.#bytes, Buffer.from(this.text, "utf8")]);
    if (!isUtf8(bytes)) return "the escapes are not valid UTF-8 (for example, \\xc3\\xa4 is an ä)";
    this.text = bytes.toString("utf8");
    return null;
  }
}

function isBlank(character: string | undefined): boolean {
  return (
    character === " " ||
    character === "\t" ||
    character === "\r" ||
    character === "\v" ||
    character === "\f"
  );
}
