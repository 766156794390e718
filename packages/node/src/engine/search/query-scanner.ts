/** The lexical level of a query: words, quoted strings, numbers and parameters. All texts are byte strings. */
import { numberOf } from "./argument-reader.ts";
import { quoted, SearchError } from "./errors.ts";
import { TYPOGRAPHIC } from "./terms.ts";

export function parameterIn(parameters: ReadonlyMap<string, string>, name: string): string {
  const value = parameters.get(name);
  if (value === undefined) throw new SearchError(`ERR No such parameter ${quoted(name)}`);
  return value;
}

/** Limits the query together with each use of a parameter. */
export const QUERY_BYTES_MAX: number = 1024 * 1024;

const NAME = /(?:[\w\u0080-\u00ff]|\\[^])+/y;
/** Unlike in Redis, a dot needs no backslash. LangChain.js sends none. */
export const FIELD_NAME: RegExp = /(?:[\w.\u0080-\u00ff]|\\[^])+/y;
/** The same bytes that make up a word of a document. */
export const WORD: RegExp = new RegExp(`(?:\\w|(?!${TYPOGRAPHIC})[\\u0080-\\u00ff]|\\\\[^])+`, "y");
const NUMBER = /[\w.+-]+/y;
const ESCAPE = /\\([^])/g;
/** A backslash before ASCII punctuation or whitespace. */
const PUNCTUATION_ESCAPE = /\\([\t-\r -/:-@[-`{-~])/g;

export function unescaped(text: string): string {
  return text.includes("\\") ? text.replaceAll(ESCAPE, "$1") : text;
}

/** Methods that read something skip the whitespace before it, unless they say otherwise. They throw `SearchError`. */
export class QueryScanner {
  at = 0;
  /** The amount counted against `QUERY_BYTES_MAX`. */
  bytes = 0;
  readonly #text: string;
  readonly #parameters: ReadonlyMap<string, string>;

  constructor(text: string, parameters: ReadonlyMap<string, string>) {
    this.#text = text;
    this.#parameters = parameters;
    this.#count(text);
  }

  /** The next character that is not whitespace; empty at the end. */
  peek(): string {
    while (this.#text.charCodeAt(this.at) <= 0x20) this.at++;
    return this.#text.charAt(this.at);
  }

  accept(symbol: string): boolean {
    this.peek();
    return this.acceptAdjacent(symbol);
  }

  /** Does not skip whitespace. */
  acceptAdjacent(symbol: string): boolean {
    if (!this.#text.startsWith(symbol, this.at)) return false;
    this.at += symbol.length;
    return true;
  }

  expect(symbol: string): void {
    if (!this.accept(symbol)) throw this.error(`expected '${symbol}'`);
  }

  /** Consumes a match of a sticky pattern. Does not skip whitespace. */
  match(pattern: RegExp): string | null {
    pattern.lastIndex = this.at;
    const found = pattern.exec(this.#text)?.[0] ?? null;
    if (found !== null) this.at += found.length;
    return found;
  }

  /** Whether a sticky pattern matches here. Does not skip whitespace. */
  sees(pattern: RegExp): boolean {
    pattern.lastIndex = this.at;
    return pattern.test(this.#text);
  }

  /** Reads and unescapes a word. `what` names it in the error. */
  word(what: string, pattern: RegExp = NAME): string {
    this.peek();
    const word = this.match(pattern);
    if (word === null) throw this.error(`expected ${what}`);
    return unescaped(word);
  }

  /** The text between two quotes, with its escapes; null if no quote is next. Does not skip whitespace. */
  string(): string | null {
    const text = this.#text;
    const quote = text.charAt(this.at);
    if (quote !== '"' && quote !== "'") return null;
    const start = this.at + 1;
    let end = start;
    while (end < text.length && text[end] !== quote) end += text[end] === "\\" ? 2 : 1;
    if (end >= text.length) throw this.error("the quote is not closed");
    this.at = end + 1;
    return text.slice(start, end);
  }

  /** The value of `$name`; null if no `$` is next. Does not skip whitespace. */
  parameter(): string | null {
    if (!this.acceptAdjacent("$")) return null;
    return this.parameterNamed(this.word("the name of a parameter"));
  }

  parameterNamed(name: string): string {
    const value = parameterIn(this.#parameters, name);
    this.#count(value);
    return value;
  }

  /** Like `parameter`, for a word or tag. As in Redis, a backslash before punctuation is removed, and any other stays. */
  textParameter(): string | null {
    return this.parameter()?.replaceAll(PUNCTUATION_ESCAPE, "$1") ?? null;
  }

  /** A parameter, or a word that may have the characters of a number. */
  value(what: string): string {
    this.peek();
    const value = this.parameter() ?? this.match(NUMBER) ?? "";
    const rest = this.match(NAME) ?? "";
    if (value === "" && rest === "") throw this.error(`expected ${what}`);
    return value + unescaped(rest);
  }

  /** Reads a number, which may be infinite. A parameter may be preceded by a sign. */
  number(): number {
    const sign = this.accept("-") ? -1 : 1;
    if (sign === 1) this.accept("+");
    const start = this.at;
    const text = this.value("a number");
    const number = numberOf(text);
    if (!Number.isNaN(number)) return sign * number;
    this.at = start;
    throw this.error(`${quoted(text)} is not a number`);
  }

  error(reason: string): SearchError {
    const near = this.at < this.#text.length ? ` near ${quoted(this.#text.slice(this.at))}` : "";
    return new SearchError(`ERR Syntax error at offset ${this.at}${near}: ${reason}`);
  }

  #count(text: string): void {
    this.bytes += text.length;
    if (this.bytes <= QUERY_BYTES_MAX) return;
    throw new SearchError(
      `ERR a query can have at most ${QUERY_BYTES_MAX} bytes, including the parameters that it uses`,
    );
  }
}
