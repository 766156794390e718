import { hasElement } from "./json-array.ts";
import { areEqual, toBoolean, toNumber, type Operand } from "./operand.ts";
import { power } from "./power.ts";
import { includesText } from "./text-search.ts";

/** Whether `whole` is a list or an array with `part` in it, or a text with the text `part` in it. */
function isIn(part: Operand, whole: Operand): boolean {
  if (whole.kind === "list") return whole.members!.has(part);
  if (whole.kind === "array") return hasElement(whole, part);
  return part.kind === "text" && whole.kind === "text" && includesText(whole, part);
}

export interface Operator {
  /** Those with more are computed first. */
  readonly precedence: number;
  readonly operands: 1 | 2;
  /** An operator with one operand is given it twice. */
  readonly compute: (left: Operand, right: Operand) => number;
  readonly isRightAssociative?: boolean;
}

const not: Operator = {
  precedence: 6,
  operands: 1,
  compute: (_, right) => Number(!toBoolean(right)),
};
const and: Operator = {
  precedence: 1,
  operands: 2,
  compute: (left, right) => Number(toBoolean(left) && toBoolean(right)),
};
const or: Operator = {
  precedence: 0,
  operands: 2,
  compute: (left, right) => Number(toBoolean(left) || toBoolean(right)),
};

function arithmetic(precedence: number, compute: (left: number, right: number) => number) {
  return {
    precedence,
    operands: 2,
    compute: (left: Operand, right: Operand) => compute(toNumber(left), toNumber(right)),
  } as const satisfies Operator;
}

function comparison(compute: (left: Operand, right: Operand) => boolean) {
  return {
    precedence: 2,
    operands: 2,
    compute: (left: Operand, right: Operand) => Number(compute(left, right)),
  } as const satisfies Operator;
}

/** As they are written. */
export const OPERATORS: ReadonlyMap<string, Operator> = new Map<string, Operator>([
  ["!", not],
  ["not", not],
  ["**", { ...arithmetic(5, power), isRightAssociative: true }],
  ["*", arithmetic(4, (left, right) => left * right)],
  ["/", arithmetic(4, (left, right) => left / right)],
  ["%", arithmetic(4, (left, right) => left % right)],
  ["+", arithmetic(3, (left, right) => left + right)],
  ["-", arithmetic(3, (left, right) => left - right)],
  [">", comparison((left, right) => toNumber(left) > toNumber(right))],
  [">=", comparison((left, right) => toNumber(left) >= toNumber(right))],
  ["<", comparison((left, right) => toNumber(left) < toNumber(right))],
  ["<=", comparison((left, right) => toNumber(left) <= toNumber(right))],
  ["==", comparison(areEqual)],
  ["!=", comparison((left, right) => !areEqual(left, right))],
  ["in", comparison(isIn)],
  ["and", and],
  ["&&", and],
  ["or", or],
  ["||", or],
]);
