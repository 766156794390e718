/** Splits an expression into literals, fields, operators and parentheses, as Redis does. */
import { readDouble } from "../../arguments/double.ts";
import { isDigit, isLetter, isSpace } from "./characters.ts";
import { Operand, toNumber, type Members } from "./operand.ts";
import { OPERATORS, type Operator } from "./operators.ts";

export type Token =
  | { readonly kind: "value"; readonly value: Operand }
  /** A top-level field of the attribute, with its name as written in the JSON. */
  | { readonly kind: "field"; readonly name: string }
  | { readonly kind: "operator"; readonly operator: Operator }
  | { readonly kind: "open" }
  | { readonly kind: "close" };

const NUMBER_BYTES_MAX = 255;
const OPERATOR_BYTES_MAX = 3;
/** The lookahead in a run of letters and signs: enough to distinguish "null" from a longer word. */
const WORD_BYTES_READ = 5;
const MINUS = 0x2d;
const POINT = 0x2e;
const COMMA = 0x2c;
const BACKSLASH = 0x5c;
const SINGLE_QUOTE = 0x27;
const DOUBLE_QUOTE = 0x22;
const OPEN_LIST = 0x5b;
const CLOSE_LIST = 0x5d;
const SIGNS: ReadonlySet<number> = new Set(Buffer.from("+-*%/!()<>=|&"));
const OF_NUMBER: ReadonlySet<number> = new Set(Buffer.from("0123456789.eE"));

/** Returns the position of the error if the expression is invalid. */
export function readTokens(expression: Buffer): readonly Token[] | number {
  const reader = new TokenReader(expression);
  const tokens: Token[] = [];
  while (reader.hasMore()) {
    const token = reader.next(tokens.at(-1));
    if (token === null) return reader.at;
    tokens.push(token);
  }
  return tokens;
}

class TokenReader {
  at = 0;
  readonly #bytes: Buffer;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  hasMore(): boolean {
    while (isSpace(this.#bytes[this.at])) this.at++;
    return this.at < this.#bytes.length;
  }

  /** Returns null for an invalid token. */
  next(last: Token | undefined): Token | null {
    const byte = this.#bytes[this.at];
    const following = this.#bytes[this.at + 1];
    const isNumber = isDigit(byte) || (byte === MINUS && isDigit(following) && isSignAfter(last));
    if (isNumber) return asValue(this.#number());
    if (byte === SINGLE_QUOTE || byte === DOUBLE_QUOTE) return asValue(this.#text());
    if (byte === POINT && (following === undefined || isOfName(following))) return this.#field();
    if (byte === OPEN_LIST) return asValue(this.#list());
    return isOfWord(byte) ? this.#word() : null;
  }

  #number(): Operand | null {
    const start = this.at;
    if (this.#bytes[start] === MINUS) this.at++;
    while (OF_NUMBER.has(this.#bytes[this.at])) {
      if (this.at - start === NUMBER_BYTES_MAX) return null;
      this.at++;
    }
    const value = readDouble(this.#bytes.toString("latin1", start, this.at));
    return Number.isNaN(value) ? null : new Operand().setNumber(value);
  }

  /** A backslash escapes a quote, and remains part of the text. */
  #text(): Operand | null {
    const quote = this.#bytes[this.at++];
    const start = this.at;
    while (this.at < this.#bytes.length) {
      const byte = this.#bytes[this.at++];
      if (byte === quote) return new Operand().setText(this.#bytes, start, this.at - 1);
      if (byte === BACKSLASH && this.at < this.#bytes.length) this.at++;
    }
    return null;
  }

  #field(): Token {
    const start = ++this.at;
    while (isOfName(this.#bytes[this.at])) this.at++;
    return { kind: "field", name: this.#bytes.toString("latin1", start, this.at) };
  }

  /** Reads a list of numbers and texts. A trailing comma is allowed. */
  #list(): Operand | null {
    const items: Operand[] = [];
    this.at++;
    while (this.hasMore() && this.#bytes[this.at] !== CLOSE_LIST) {
      const item = this.#listItem();
      if (item === null) return null;
      items.push(item);
      if (!this.hasMore() || this.#bytes[this.at] === CLOSE_LIST) break;
      if (this.#bytes[this.at] !== COMMA) return null;
      this.at++;
    }
    if (this.at === this.#bytes.length) return null;
    this.at++;
    return new Operand().setList(new ListMembers(items));
  }

  #listItem(): Operand | null {
    const byte = this.#bytes[this.at];
    if (isDigit(byte) || byte === MINUS) return this.#number();
    return byte === SINGLE_QUOTE || byte === DOUBLE_QUOTE ? this.#text() : null;
  }

  /** Reads the longest operator at this position. "null" is recognized only if no letter or sign follows it. */
  #word(): Token | null {
    const start = this.at;
    while (this.at - start < WORD_BYTES_READ && isOfWord(this.#bytes[this.at])) this.at++;
    const word = this.#bytes.toString("latin1", start, this.at);
    if (word === "null") return asValue(new Operand());
    for (let length = Math.min(OPERATOR_BYTES_MAX, word.length); length > 0; length--) {
      const token = toOperator(word.slice(0, length));
      if (token === null) continue;
      this.at = start + length;
      return token;
    }
    // The error quotes the text after the word.
    while (isOfWord(this.#bytes[this.at])) this.at++;
    return null;
  }
}

function toOperator(text: string): Token | null {
  if (text === "(") return { kind: "open" };
  if (text === ")") return { kind: "close" };
  const operator = OPERATORS.get(text);
  return operator === undefined ? null : { kind: "operator", operator };
}

function asValue(value: Operand | null): Token | null {
  return value === null ? null : { kind: "value", value };
}

/** Whether a minus after this token is the sign of a number. */
function isSignAfter(last: Token | undefined): boolean {
  return last === undefined || last.kind === "operator" || last.kind === "open";
}

function isOfWord(byte: number): boolean {
  return isLetter(byte) || SIGNS.has(byte);
}

function isOfName(byte: number): boolean {
  return isLetter(byte) || isDigit(byte) || byte === 0x5f || byte === MINUS;
}

/** The members of a list such as `[1, 2, "three"]`, indexed for constant-time lookups. */
class ListMembers implements Members {
  readonly #numbers = new Set<number>();
  readonly #texts = new Set<string>();
  /** The numeric values of the texts, for comparisons with a number. */
  readonly #textNumbers = new Set<number>();
  #textBytesMax = 0;

  constructor(items: readonly Operand[]) {
    for (const item of items) {
      const number = toNumber(item);
      if (item.kind === "number") this.#numbers.add(number);
      else {
        this.#texts.add(item.bytes.toString("latin1", item.start, item.end));
        this.#textBytesMax = Math.max(this.#textBytesMax, item.end - item.start);
        // NaN equals no number, but a Set would find it.
        if (!Number.isNaN(number)) this.#textNumbers.add(number);
      }
    }
  }

  has(operand: Operand): boolean {
    if (operand.kind === "null") return false;
    if (operand.kind === "text") return this.#hasText(operand);
    const number = toNumber(operand);
    return this.#numbers.has(number) || this.#textNumbers.has(number);
  }

  #hasText(operand: Operand): boolean {
    if (this.#numbers.size > 0 && this.#numbers.has(toNumber(operand))) return true;
    const { bytes, start, end } = operand;
    if (this.#texts.size === 0 || end - start > this.#textBytesMax) return false;
    return this.#texts.has(bytes.toString("latin1", start, end));
  }
}
