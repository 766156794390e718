/**
 * VSIM's FILTER: an expression over the fields of an element's JSON attribute, such as `.year > 1980 and "drama" in
 * .genres`. It is compiled once per request. Attributes are scanned only as far as the named fields, without building
 * objects.
 */
import { addEffort } from "../effort.ts";
import { AttributeFields } from "./filter/attribute-fields.ts";
import { EXPRESSION_BYTES_MAX, FIELDS_MAX, STEPS_MAX } from "./filter/limits.ts";
import { Operand, toBoolean } from "./filter/operand.ts";
import { orderSteps, type Step } from "./filter/steps.ts";
import { readTokens, type Token } from "./filter/tokens.ts";

export interface AttributeFilter {
  /** Whether the expression is true for the attribute `buffer[start, end)`. */
  matches(buffer: Buffer, start: number, end: number): boolean;
}

/** Returns an error text for an invalid expression. */
export function compileFilter(expression: Uint8Array): AttributeFilter | string {
  if (expression.length > EXPRESSION_BYTES_MAX) {
    return `ERR FILTER expression is longer than ${EXPRESSION_BYTES_MAX} bytes`;
  }
  const bytes = Buffer.from(expression);
  // Redis reads the expression as a C string.
  const nul = bytes.indexOf(0);
  const tokens = readTokens(nul < 0 ? bytes : bytes.subarray(0, nul));
  if (typeof tokens === "number") return syntaxError(bytes, tokens);
  if (tokens.length > STEPS_MAX) {
    return `ERR FILTER expression has more than ${STEPS_MAX} values and operators`;
  }
  const steps = orderSteps(tokens);
  if (steps === null) return syntaxError(bytes, 0);
  const names = fieldNames(tokens);
  if (names.length > FIELDS_MAX) {
    return `ERR FILTER expression names more than ${FIELDS_MAX} fields`;
  }
  return new CompiledFilter(steps, names);
}

/** A field step becomes a value step whose operand is overwritten for each attribute. */
type Computation = Exclude<Step, { kind: "field" }>;

class CompiledFilter implements AttributeFilter {
  readonly #steps: readonly Computation[];
  readonly #fields: AttributeFields;
  readonly #stack: Operand[] = [];
  /** Preallocated operands for operator results, one per stack position. */
  readonly #results: readonly Operand[];

  constructor(steps: readonly Step[], names: readonly string[]) {
    const fields = new AttributeFields(names);
    this.#fields = fields;
    this.#steps = steps.map((step) =>
      step.kind === "field" ? { kind: "value", value: fields.valueOf(step.name) } : step,
    );
    this.#results = steps.map(() => new Operand());
  }

  matches(buffer: Buffer, start: number, end: number): boolean {
    addEffort(this.#steps.length + ((end - start) >>> 2));
    // A missing field makes the whole expression false.
    if (!this.#fields.read(buffer, start, end)) return false;
    const stack = this.#stack;
    let height = 0;
    for (const step of this.#steps) {
      if (step.kind === "value") stack[height++] = step.value;
      else {
        const right = stack[--height];
        const left = step.operator.operands === 2 ? stack[--height] : right;
        const result = this.#results[height];
        result.setNumber(step.operator.compute(left, right));
        stack[height++] = result;
      }
    }
    return toBoolean(stack[0]);
  }
}

function fieldNames(tokens: readonly Token[]): readonly string[] {
  const names = new Set<string>();
  for (const token of tokens) if (token.kind === "field") names.add(token.name);
  return [...names];
}

/** Quotes the expression from the error position on, or all of it if the error is at the end. */
function syntaxError(expression: Buffer, position: number): string {
  const start = position < expression.length ? position : 0;
  const [rest] = expression.toString("latin1", start).split("\0", 1);
  return `ERR syntax error in FILTER expression near: ${rest}`;
}
