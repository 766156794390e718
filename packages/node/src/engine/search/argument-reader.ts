/** Reads the arguments of an FT command, which are byte strings, from left to right. */

/** A request that an FT command refuses. The message is the whole error reply. */
export class SearchError extends Error {
  override readonly name: string = "SearchError";
}

const QUOTED_BYTES_MAX = 64;

/** A part of a request for an error reply: shortened, and without line breaks. */
export function quoted(text: string): string {
  const shown = text.slice(0, QUOTED_BYTES_MAX).replaceAll(/[\r\n]/g, " ");
  return `'${shown}${text.length > QUOTED_BYTES_MAX ? "..." : ""}'`;
}

export function unsupported(what: string): SearchError {
  return new SearchError(`ERR ${what} is not supported`);
}

export function unknownArgument(word: string, where: string): SearchError {
  return new SearchError(`ERR Unknown argument ${quoted(word)} for ${where}`);
}

/** Throws an error such as "an index can have at most 64 prefixes" if `count` exceeds the limit. */
export function checkLimit(count: number, subject: string, limit: number, unit: string): void {
  if (count > limit) throw new SearchError(`ERR ${subject} at most ${limit} ${unit}`);
}

const WHOLE_NUMBER = /^\d{1,15}$/;
const DECIMAL = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;
const INFINITY = /^[+-]?inf(?:inity)?$/i;
/** Longer than every keyword. */
const KEYWORD_BYTES_MAX = 32;

/** A decimal number or an infinity; NaN for any other text. */
export function numberOf(text: string): number {
  if (DECIMAL.test(text)) return Number(text);
  if (INFINITY.test(text)) return text.startsWith("-") ? -Infinity : Infinity;
  return NaN;
}

/** `what` names the number in the error. */
export function wholeNumberOf(text: string, what: string): number {
  if (WHOLE_NUMBER.test(text)) return Number(text);
  throw new SearchError(`ERR ${what} must be a non-negative integer, not ${quoted(text)}`);
}

/** Changes only ASCII letters, so that the result is a byte string and no other byte becomes a letter. */
export function keywordOf(text: string): string {
  if (text.length > KEYWORD_BYTES_MAX) return text;
  return text.replaceAll(/[a-z]+/g, (letters) => letters.toUpperCase());
}

/** Every method throws `SearchError` if its argument is missing or malformed. `what` names the option in that error. */
export class ArgumentReader {
  readonly #words: readonly string[];
  #at = 0;

  constructor(words: readonly string[]) {
    this.#words = words;
  }

  get isDone(): boolean {
    return this.#at === this.#words.length;
  }

  text(what: string): string {
    if (this.isDone) throw new SearchError(`ERR missing argument for ${what}`);
    return this.#words[this.#at++];
  }

  /** The next argument in upper case. */
  keyword(what: string): string {
    return keywordOf(this.text(what));
  }

  /** The next argument, or one that is `ahead` of it, in uppercase and without consuming it; empty at the end. */
  peek(ahead = 0): string {
    return keywordOf(this.#words.at(this.#at + ahead) ?? "");
  }

  /** Consumes the next argument if it is this keyword. */
  accept(keyword: string): boolean {
    if (this.peek() !== keyword) return false;
    this.#at++;
    return true;
  }

  wholeNumber(what: string): number {
    return wholeNumberOf(this.text(what), what);
  }

  /** Reads a finite, non-negative number. */
  number(what: string): number {
    const text = this.text(what);
    const number = numberOf(text);
    if (number >= 0 && number < Infinity) return number;
    throw new SearchError(`ERR ${what} must be a non-negative number, not ${quoted(text)}`);
  }

  /** A count, followed by that many arguments. */
  list(what: string): readonly string[] {
    const count = this.wholeNumber(`the count of ${what}`);
    const left = this.#words.length - this.#at;
    if (count > left) {
      throw new SearchError(`ERR ${what} announces ${count} arguments, but only ${left} follow`);
    }
    this.#at += count;
    return this.#words.slice(this.#at - count, this.#at);
  }
}
