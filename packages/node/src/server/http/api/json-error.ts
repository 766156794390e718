/**
 * Finds the position of a JSON syntax error. The message of JSON.parse has no position for an unexpected token, and it quotes
 * the text, which may contain a secret.
 */

const SPACE = /[ \t\n\r]*/y;
/** A string without its closing quote. */
const STRING = /"[ !#-[\]-\uffff]*(?:\\(?:["\\/bfnrt]|u[\da-fA-F]{4})[ !#-[\]-\uffff]*)*/y;
const LITERAL = /true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;

/** "line 2, column 7", both counted from 1, or null if the text is valid JSON. */
export function jsonErrorPosition(text: string): string | null {
  const scanner = new Scanner(text);
  if (scanner.document()) return null;
  const lines = text.slice(0, scanner.at).split("\n");
  return `line ${lines.length}, column ${lines.at(-1)!.length + 1}`;
}

/** Each method returns false at a syntax error and leaves `at` there. It does not recurse, so nesting cannot overflow the stack. */
class Scanner {
  at = 0;
  readonly #text: string;
  readonly #closers: string[] = [];

  constructor(text: string) {
    this.#text = text;
  }

  document(): boolean {
    const closers = this.#closers;
    while (closers.at(-1) !== "}" || (this.#string() && this.#take(":"))) {
      const closer = this.#open();
      if (closer === null && !this.#scalar()) return false;
      if (closer !== null && !this.#take(closer)) closers.push(closer);
      else if (this.#closeAll()) return this.#peek() === undefined;
      else if (!this.#take(",")) return false;
    }
    return false;
  }

  /** Takes an opening bracket and returns its counterpart. */
  #open(): string | null {
    if (this.#take("[")) return "]";
    return this.#take("{") ? "}" : null;
  }

  /** Takes the closing brackets that follow. True if none remains open. */
  #closeAll(): boolean {
    const closers = this.#closers;
    while (closers.length > 0 && this.#take(closers.at(-1)!)) closers.pop();
    return closers.length === 0;
  }

  #scalar(): boolean {
    return this.#peek() === '"' ? this.#string() : this.#match(LITERAL);
  }

  #string(): boolean {
    this.#peek();
    return this.#match(STRING) && this.#text[this.at] === '"' && this.#take('"');
  }

  #take(character: string): boolean {
    if (this.#peek() !== character) return false;
    this.at++;
    return true;
  }

  #peek(): string | undefined {
    this.#match(SPACE);
    return this.#text[this.at];
  }

  #match(pattern: RegExp): boolean {
    pattern.lastIndex = this.at;
    if (!pattern.test(this.#text)) return false;
    this.at = pattern.lastIndex;
    return true;
  }
}
