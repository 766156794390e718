import { parseNumber } from "../numbers/number-text.ts";
import { classesOf, CONTROL, DIGIT, LETTER, SPACE } from "../values/character-classes.ts";
import { LuaError } from "../values/meter.ts";

/** Maximum lengths of a chunk name in runtime errors and in syntax errors. */
const RUNNING_LENGTH = 60;
const READING_LENGTH = 80;

/** A chunk name as errors show it: `@file` and `=name` without their prefix, and source text as an excerpt. */
export function shortChunkName(name: string, length: number = RUNNING_LENGTH): string {
  if (name.startsWith("=")) return name.slice(1, length);
  if (name.startsWith("@")) {
    const room = length - " '...' ".length - 1;
    const path = name.slice(1);
    return path.length > room ? `...${path.slice(path.length - room)}` : path;
  }
  const line = /^[^\n\r]*/.exec(name.slice(0, length))![0];
  const room = length - ' [string "..."] '.length - 1;
  return line.length > room || line.length < name.length
    ? `[string "${line.slice(0, room)}..."]`
    : `[string "${line}"]`;
}

/** Tokens that have a value. Every other token is its own text. */
export const NAME = "<name>";
export const NUMBER = "<number>";
export const STRING = "<string>";
export const END_OF_FILE = "<eof>";

const KEYWORDS: ReadonlySet<string> = new Set(
  (
    "and break do else elseif end false for function if in local nil not or repeat return then true " +
    "until while"
  ).split(" "),
);
const ESCAPES: Readonly<Record<string, string>> = {
  a: "\x07",
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
};
const END = -1;
const LINE_FEED = 10;
const CARRIAGE_RETURN = 13;
const BACKSLASH = 92;
const MINUS = 45;
const POINT = 46;
const EQUALS = 61;
const OPENING = 91;
const UNDERSCORE = 95;

/** Splits a chunk into tokens, with the rules and errors of Lua 5.1. */
export class Lexer {
  token: string = END_OF_FILE;
  /** The value of a name, number or string token. */
  value: string | number = "";
  /** The line on which the token ends. */
  line = 1;
  /** The line on which the previous token ended. */
  lastLine = 1;
  readonly #source: string;
  readonly chunkName: string;
  #at = 0;
  /** The token as errors show it. */
  #text = "";
  #ahead: { token: string; value: string | number } | null = null;

  constructor(source: string, chunkName: string) {
    this.#source = source;
    this.chunkName = chunkName;
  }

  advance(): void {
    this.lastLine = this.line;
    if (this.#ahead === null) {
      this.token = this.#scan();
      return;
    }
    this.token = this.#ahead.token;
    this.value = this.#ahead.value;
    this.#ahead = null;
  }

  /** Returns the next token without advancing. */
  peek(): string {
    const { token, value } = this;
    const ahead = this.#scan();
    this.#ahead = { token: ahead, value: this.value };
    this.token = token;
    this.value = value;
    return ahead;
  }

  /** Raises a syntax error near the current token. */
  fail(message: string): never {
    const hasValue = this.token === NAME || this.token === NUMBER || this.token === STRING;
    this.failNear(message, hasValue ? this.#text : describeToken(this.token));
  }

  /** Raises a syntax error that names no token. */
  failWithout(message: string): never {
    const place = `${shortChunkName(this.chunkName, READING_LENGTH)}:${this.line}: `;
    throw new LuaError(place + message);
  }

  failNear(message: string, text: string): never {
    this.failWithout(`${message} near '${text.split("\0", 1)[0]}'`);
  }

  #code(): number {
    return this.#at < this.#source.length ? this.#source.charCodeAt(this.#at) : END;
  }

  #scan(): string {
    for (;;) {
      const code = this.#code();
      if (code === END) return END_OF_FILE;
      const classes = classesOf[code];
      if (isLineEnd(code)) this.#skipLineEnd();
      else if ((classes & SPACE) !== 0) this.#at++;
      else if ((classes & LETTER) !== 0 || code === UNDERSCORE) return this.#scanName();
      else if ((classes & DIGIT) !== 0) return this.#scanNumber(this.#at);
      else if (code === MINUS && this.#source.charCodeAt(this.#at + 1) === MINUS) {
        this.#skipComment();
      } else return this.#scanSymbol(code);
    }
  }

  #scanSymbol(code: number): string {
    const start = this.#at;
    const character = this.#source[start];
    if (code === OPENING) return this.#scanBracket();
    if (character === '"' || character === "'") return this.#scanString(code);
    this.#at++;
    if (code === POINT) {
      if (this.#code() === POINT) {
        this.#at++;
        if (this.#code() !== POINT) return "..";
        this.#at++;
        return "...";
      }
      return (classesOf[this.#code()] & DIGIT) === 0 ? "." : this.#scanNumber(start);
    }
    if ("=<>~".includes(character) && this.#code() === EQUALS) {
      this.#at++;
      return `${character}=`;
    }
    return character;
  }

  /** CR LF and LF CR count as one line end. */
  #skipLineEnd(): void {
    const first = this.#code();
    this.#at++;
    const second = this.#code();
    if (isLineEnd(second) && second !== first) this.#at++;
    this.line++;
  }

  #scanName(): string {
    const start = this.#at;
    do this.#at++;
    while (this.#isNamePart());
    const name = this.#source.slice(start, this.#at);
    if (KEYWORDS.has(name)) return name;
    this.value = name;
    this.#text = name;
    return NAME;
  }

  #isNamePart(): boolean {
    const code = this.#code();
    return code !== END && ((classesOf[code] & (LETTER | DIGIT)) !== 0 || code === UNDERSCORE);
  }

  #scanNumber(start: number): string {
    const isMore = (): boolean => (classesOf[this.#code()] & DIGIT) !== 0 || this.#code() === POINT;
    while (isMore()) this.#at++;
    if (this.#source[this.#at] === "e" || this.#source[this.#at] === "E") {
      this.#at++;
      if (this.#source[this.#at] === "+" || this.#source[this.#at] === "-") this.#at++;
    }
    while (this.#isNamePart()) this.#at++;
    this.#text = this.#source.slice(start, this.#at);
    const value = parseNumber(this.#text);
    if (value === undefined) this.failNear("malformed number", this.#text);
    this.value = value;
    return NUMBER;
  }

  #skipComment(): void {
    this.#at += 2;
    if (this.#code() === OPENING) {
      const level = this.#bracketLevel();
      if (level >= 0) return void this.#scanLong(level, false);
    }
    while (this.#code() !== END && !isLineEnd(this.#code())) this.#at++;
  }

  /** Skips a bracket and its `=` signs. Returns their count if the same bracket follows, or else a negative number. */
  #bracketLevel(): number {
    const bracket = this.#code();
    this.#at++;
    let count = 0;
    while (this.#code() === EQUALS) {
      this.#at++;
      count++;
    }
    return this.#code() === bracket ? count : -count - 1;
  }

  #scanBracket(): string {
    const start = this.#at;
    const level = this.#bracketLevel();
    if (level === -1) return "[";
    if (level < 0) {
      this.failNear("invalid long string delimiter", this.#source.slice(start, this.#at));
    }
    const content = this.#scanLong(level, true);
    const signs = "=".repeat(level);
    this.value = content;
    this.#text = `[${signs}[${content}]${signs}]`;
    return STRING;
  }

  /** Starts at the second opening bracket. */
  #scanLong(level: number, isString: boolean): string {
    this.#at++;
    if (isLineEnd(this.#code())) this.#skipLineEnd();
    let content = "";
    let start = this.#at;
    for (;;) {
      const code = this.#code();
      if (code === END) {
        this.failNear(`unfinished long ${isString ? "string" : "comment"}`, END_OF_FILE);
      } else if (isLineEnd(code)) {
        content += `${this.#source.slice(start, this.#at)}\n`;
        this.#skipLineEnd();
        start = this.#at;
      } else if (code === OPENING + 2) {
        const end = this.#at;
        if (this.#bracketLevel() !== level) continue;
        this.#at++;
        return content + this.#source.slice(start, end);
      } else this.#at++;
    }
  }

  #scanString(quote: number): string {
    const delimiter = String.fromCharCode(quote);
    this.#at++;
    let content = "";
    let start = this.#at;
    for (;;) {
      const code = this.#code();
      if (code === quote) break;
      if (code === END) this.failNear("unfinished string", END_OF_FILE);
      if (isLineEnd(code)) {
        const begun = content + this.#source.slice(start, this.#at);
        this.failNear("unfinished string", delimiter + begun);
      }
      if (code === BACKSLASH) {
        content += this.#source.slice(start, this.#at);
        content += this.#scanEscape(delimiter + content);
        start = this.#at;
      } else this.#at++;
    }
    content += this.#source.slice(start, this.#at);
    this.#at++;
    this.value = content;
    this.#text = delimiter + content + delimiter;
    return STRING;
  }

  #scanEscape(begun: string): string {
    this.#at++;
    const code = this.#code();
    if (code === END) return "";
    if (isLineEnd(code)) {
      this.#skipLineEnd();
      return "\n";
    }
    if ((classesOf[code] & DIGIT) === 0) {
      const character = this.#source[this.#at++];
      return ESCAPES[character] ?? character;
    }
    let byte = 0;
    for (let digits = 0; digits < 3 && (classesOf[this.#code()] & DIGIT) !== 0; digits++) {
      byte = byte * 10 + this.#code() - 48;
      this.#at++;
    }
    if (byte > 255) this.failNear("escape sequence too large", begun);
    return String.fromCharCode(byte);
  }
}

/** The text of a token without a value, for error messages. */
export function describeToken(token: string): string {
  const isControl = token.length === 1 && (classesOf[token.charCodeAt(0)] & CONTROL) !== 0;
  return isControl ? `char(${token.charCodeAt(0)})` : token;
}

function isLineEnd(code: number): boolean {
  return code === LINE_FEED || code === CARRIAGE_RETURN;
}
