/** Parses JSONPath in RedisJSON's dialect, and legacy paths, which are JSONPath without the leading `$`. */
import { JsonError, PATH_BYTES_MAX, PATH_DEPTH_MAX } from "./limits.ts";
import { escapeAt, parseJson } from "./parser.ts";
import type { JsonValue } from "./value.ts";

export interface JsonPath {
  /** Commands reply with one value for a legacy path, and with a list of all matches otherwise. */
  readonly isLegacy: boolean;
  /** The path in JSONPath syntax. */
  readonly text: string;
  readonly segments: readonly Segment[];
}

export type Segment =
  | { readonly kind: "names"; readonly names: readonly string[] }
  | { readonly kind: "indexes"; readonly indexes: readonly number[] }
  | { readonly kind: "slice"; readonly start: number; readonly end: number; readonly step: number }
  | { readonly kind: "filter"; readonly filter: Filter }
  | { readonly kind: "children" }
  /** The value itself and everything in it, as far as they are arrays or objects. */
  | { readonly kind: "descendants" };

const OPERATORS = ["==", "!=", "<=", ">=", "=~", "<", ">"] as const;
export type Operator = (typeof OPERATORS)[number];

export type Filter =
  | { readonly kind: "and" | "or"; readonly operands: readonly Filter[] }
  | { readonly kind: "not"; readonly operand: Filter }
  | { readonly kind: "exists"; readonly term: Term }
  | { readonly kind: Operator; readonly left: Term; readonly right: Term };

export type Term =
  | { readonly kind: "literal"; readonly value: JsonValue }
  | { readonly kind: "@" | "$"; readonly segments: readonly Segment[] };

const NAME = /[\w`~+#%$^/:\x80-\xff-]+/y;
const INTEGER = /-?\d+/y;
const LITERAL = /true|false|null|-?\d[\d.eE+-]*/y;
const FUNCTION = /[a-z]\w*\(/y;

/** `text` is a byte string. @throws JsonError */
export function parsePath(text: string): JsonPath {
  if (text.length > PATH_BYTES_MAX) {
    throw new JsonError(`the path exceeds the limit of ${PATH_BYTES_MAX} bytes`);
  }
  const isLegacy = text !== "$" && !text.startsWith("$.") && !text.startsWith("$[");
  let full = text;
  if (text === ".") full = "$";
  else if (isLegacy) full = text.startsWith(".") ? `$${text}` : `$.${text}`;
  return { isLegacy, text: full, segments: new PathParser(full, full.length - text.length).path() };
}

class PathParser {
  readonly #text: string;
  /** The number of characters that were put before a legacy path. */
  readonly #added: number;
  #at = 1;
  #depth = 0;

  constructor(text: string, added: number) {
    this.#text = text;
    this.#added = added;
  }

  path(): Segment[] {
    const segments = this.#segments();
    if (this.#at < this.#text.length) this.#fail("expected `.` or `[`");
    return segments;
  }

  #segments(): Segment[] {
    const segments: Segment[] = [];
    for (;;) {
      const isDeep = this.#take("..");
      if (isDeep) segments.push({ kind: "descendants" });
      const hasDot = isDeep || this.#take(".");
      if (this.#take("[")) {
        segments.push(this.#selector());
        this.#expect("]");
      } else if (!hasDot) {
        return segments;
      } else if (this.#take("*")) {
        segments.push({ kind: "children" });
      } else {
        const name = this.#match(NAME) ?? this.#fail("expected a member name");
        segments.push({ kind: "names", names: [name] });
      }
    }
  }

  #selector(): Segment {
    if (this.#take("*")) return { kind: "children" };
    if (this.#take("?")) return { kind: "filter", filter: this.#or() };
    const name = this.#string();
    if (name !== null) {
      const names = [name];
      while (this.#take(",")) names.push(this.#string() ?? this.#fail("expected a quoted name"));
      return { kind: "names", names };
    }
    const first = this.#integer();
    if (this.#take(":")) {
      const end = this.#integer() ?? Infinity;
      const step = (this.#take(":") ? this.#integer() : null) ?? 1;
      if (step < 1) this.#fail("the step of a slice must be positive");
      return { kind: "slice", start: first ?? 0, end, step };
    }
    const indexes = [first ?? this.#fail("expected an index, a quoted name, `*` or `?`")];
    while (this.#take(",")) indexes.push(this.#integer() ?? this.#fail("expected an index"));
    return { kind: "indexes", indexes };
  }

  #or(): Filter {
    const operands = [this.#and()];
    while (this.#take("||")) operands.push(this.#and());
    return operands.length === 1 ? operands[0] : { kind: "or", operands };
  }

  #and(): Filter {
    const operands = [this.#operand()];
    while (this.#take("&&")) operands.push(this.#operand());
    return operands.length === 1 ? operands[0] : { kind: "and", operands };
  }

  #operand(): Filter {
    if (++this.#depth > PATH_DEPTH_MAX) {
      this.#fail(`filters may be nested at most ${PATH_DEPTH_MAX} levels deep`);
    }
    let filter: Filter;
    if (this.#take("!")) {
      filter = { kind: "not", operand: this.#operand() };
    } else if (this.#take("(")) {
      filter = this.#or();
      this.#expect(")");
    } else {
      const left = this.#term();
      const kind = OPERATORS.find((operator) => this.#take(operator));
      const word = kind === undefined ? this.#match(NAME) : null;
      if (word !== null) this.#fail(`the operator ${word} is not supported`);
      filter =
        kind === undefined ? { kind: "exists", term: left } : { kind, left, right: this.#term() };
    }
    this.#depth -= 1;
    return filter;
  }

  #term(): Term {
    if (this.#take("@")) return { kind: "@", segments: this.#segments() };
    if (this.#take("$")) return { kind: "$", segments: this.#segments() };
    const text = this.#string();
    if (text !== null) return { kind: "literal", value: text };
    const call = this.#match(FUNCTION);
    if (call !== null) this.#fail(`the function ${call}) is not supported`);
    const literal =
      this.#match(LITERAL) ?? this.#fail("expected a path, a string, a number, a boolean or null");
    return { kind: "literal", value: parseJson(Buffer.from(literal, "latin1")) };
  }

  /** A backslash that begins no JSON escape sequence stands for itself, as in the regular expression "\d". */
  #string(): string | null {
    const quote = ['"', "'"].find((mark) => this.#take(mark));
    if (quote === undefined) return null;
    const text = this.#text;
    let result = "";
    while (text[this.#at] !== quote) {
      if (this.#at >= text.length) this.#fail("the string does not end");
      let piece: readonly [string, number] | null = null;
      if (text[this.#at] === "\\") {
        piece = text[this.#at + 1] === "'" ? ["'", 2] : escapeAt(text, this.#at);
      }
      result += piece?.[0] ?? text[this.#at];
      this.#at += piece?.[1] ?? 1;
    }
    this.#at += 1;
    return result;
  }

  #integer(): number | null {
    const digits = this.#match(INTEGER);
    return digits === null ? null : Number(digits);
  }

  #match(pattern: RegExp): string | null {
    this.#skipSpace();
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text)?.[0] ?? null;
    this.#at += found?.length ?? 0;
    return found;
  }

  #take(token: string): boolean {
    this.#skipSpace();
    if (!this.#text.startsWith(token, this.#at)) return false;
    this.#at += token.length;
    return true;
  }

  #expect(token: string): void {
    if (!this.#take(token)) this.#fail(`expected \`${token}\``);
  }

  #skipSpace(): void {
    while (this.#text[this.#at] === " ") this.#at += 1;
  }

  #fail(problem: string): never {
    throw new JsonError(`JSONPath error at position ${this.#at - this.#added + 1}: ${problem}`);
  }
}
