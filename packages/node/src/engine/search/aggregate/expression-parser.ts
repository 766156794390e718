/**
 * Parses the expressions of APPLY and FILTER:
 *
 *   or         = and {"||" and}
 *   and        = not {"&&" not}
 *   not        = "!" not | sum [("==" | "!=" | "<" | "<=" | ">" | ">=") sum]
 *   sum        = product {("+" | "-") product}
 *   product    = power {("*" | "/" | "%") power}
 *   power      = primary ["^" power]
 *   primary    = ("-" | "+") primary | number | string | "NULL" | "@" name | "$" name | "(" or ")" | name "(" [or {"," or}] ")"
 */
import { keywordOf, quoted, SearchError, checkLimit } from "../argument-reader.ts";

/** The most brackets, calls, signs and powers around a value. */
export const EXPRESSION_DEPTH_MAX = 128;

const SPACE = /[ \t-\r]*/y;
const NUMBER = /(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?/iy;
const NAME = /(?:[\w\u0080-\u00ff]|\\[^])+/y;
const STRING = /"(?:[^"\\]|\\[^])*"|'(?:[^'\\]|\\[^])*'/y;
const ESCAPE = /\\([^A-Za-z\d\u0080-\u00ff])/g;
/** From the loosest to the tightest. */
const OPERATORS = [/\|\|/y, /&&/y, /[=!]=|[<>]=?/y, /[+-]/y, /[*/%]/y];
const COMPARISON_LEVEL = 2;

export type Expression =
  | { readonly kind: "constant"; readonly value: number | string | null }
  | { readonly kind: "property"; readonly name: string; readonly slot: number }
  | { readonly kind: "not"; readonly operand: Expression }
  | { readonly kind: "call"; readonly name: string; readonly operands: readonly Expression[] }
  /** Operators of one precedence, applied from left to right. A list keeps a long sum from nesting deeply. */
  | {
      readonly kind: "chain";
      readonly first: Expression;
      readonly rest: readonly (readonly [operator: string, operand: Expression])[];
    };

/** Both methods throw `SearchError` for an unknown name. */
export interface ExpressionNames {
  slotOf(property: string): number;
  parameter(name: string): string;
}

/** @throws SearchError */
export function parseExpression(text: string, names: ExpressionNames): Expression {
  return new ExpressionParser(text, names).parse();
}

class ExpressionParser {
  readonly #text: string;
  readonly #names: ExpressionNames;
  #at = 0;
  #depth = 0;

  constructor(text: string, names: ExpressionNames) {
    this.#text = text;
    this.#names = names;
  }

  parse(): Expression {
    const expression = this.#chain(0);
    if (this.#peek() !== "") throw this.#error("an operator");
    return expression;
  }

  #chain(level: number): Expression {
    if (level === OPERATORS.length) return this.#power();
    if (level === COMPARISON_LEVEL && this.#accept("!")) {
      return { kind: "not", operand: this.#nested(() => this.#chain(level)) };
    }
    const first = this.#chain(level + 1);
    const rest: [string, Expression][] = [];
    const countMax = level === COMPARISON_LEVEL ? 1 : Infinity;
    while (rest.length < countMax) {
      const operator = this.#match(OPERATORS[level]);
      if (operator === null) break;
      rest.push([operator, this.#chain(level + 1)]);
    }
    return rest.length === 0 ? first : { kind: "chain", first, rest };
  }

  #power(): Expression {
    const first = this.#primary();
    if (!this.#accept("^")) return first;
    return { kind: "chain", first, rest: [["^", this.#nested(() => this.#power())]] };
  }

  #primary(): Expression {
    const next = this.#peek();
    if (this.#accept("-") || this.#accept("+")) {
      const operand = this.#nested(() => this.#primary());
      return { kind: "chain", first: constant(0), rest: [[next, operand]] };
    }
    if (next === "!") return this.#chain(COMPARISON_LEVEL);
    if (this.#accept("(")) {
      const inner = this.#nested(() => this.#chain(0));
      if (!this.#accept(")")) throw this.#error("')'");
      return inner;
    }
    if (this.#accept("$")) return constant(this.#names.parameter(this.#name("a parameter")));
    if (this.#accept("@")) {
      const name = this.#name("a property");
      return { kind: "property", name, slot: this.#names.slotOf(name) };
    }
    const number = this.#match(NUMBER);
    if (number !== null) return constant(Number(number));
    const string = this.#match(STRING);
    if (string !== null) return constant(string.slice(1, -1).replaceAll(ESCAPE, "$1"));
    const name = this.#name("a value");
    if (this.#accept("(")) return this.#call(name);
    if (name === "NULL") return constant(null);
    if (keywordOf(name) === "INF") return constant(Infinity);
    throw new SearchError(`ERR Unknown symbol ${quoted(name)}; a property starts with @`);
  }

  #call(name: string): Expression {
    const operands: Expression[] = [];
    if (this.#peek() !== ")") {
      do operands.push(this.#nested(() => this.#chain(0)));
      while (this.#accept(","));
    }
    if (!this.#accept(")")) throw this.#error("')'");
    return { kind: "call", name: name.replaceAll(/[A-Z]+/g, (run) => run.toLowerCase()), operands };
  }

  #nested(parse: () => Expression): Expression {
    checkLimit(++this.#depth, "an expression can be nested", EXPRESSION_DEPTH_MAX, "levels deep");
    const expression = parse();
    this.#depth--;
    return expression;
  }

  #name(what: string): string {
    const name = this.#match(NAME);
    if (name === null) throw this.#error(what);
    return name.replaceAll(ESCAPE, "$1");
  }

  /** Skips whitespace and returns the next character, which is empty at the end. */
  #peek(): string {
    if (this.#text.charAt(this.#at) <= " ") {
      SPACE.lastIndex = this.#at;
      SPACE.test(this.#text);
      this.#at = SPACE.lastIndex;
    }
    return this.#text.charAt(this.#at);
  }

  #accept(character: string): boolean {
    if (this.#peek() !== character) return false;
    this.#at++;
    return true;
  }

  #match(pattern: RegExp): string | null {
    this.#peek();
    const start = (pattern.lastIndex = this.#at);
    if (!pattern.test(this.#text)) return null;
    this.#at = pattern.lastIndex;
    return this.#text.slice(start, this.#at);
  }

  #error(expected: string): SearchError {
    const near = quoted(this.#text.slice(this.#at));
    return new SearchError(
      `ERR Syntax error at offset ${this.#at} near ${near}: expected ${expected}`,
    );
  }
}

function constant(value: number | string | null): Expression {
  return { kind: "constant", value };
}
