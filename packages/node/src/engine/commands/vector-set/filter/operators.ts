import { hasElement } from "./json-values.ts";
import { areEqual, toBoolean, toNumber, type Operand } from "./operand.ts";
import { power } from "./power.ts";

/** Whether `part` is an element of the list or array `whole`, or a substring of the text `whole`. */
function isIn(part: Operand, whole: Operand): boolean {
  if (whole.kind === "list") return whole.members!.has(part);
  if (whole.kind === "array") return hasElement(whole, part);
  return part.kind === "text" && whole.kind === "text" && includesText(whole, part);
}

export interface Operator {
  /** Higher values bind more tightly. */
  readonly precedence: number;
  readonly operands: 1 | 2;
  /** A unary operator gets its operand as both arguments. */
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

/** The longest needle for `Buffer.includes`, whose worst case compares the whole needle at every position. */
const QUICK_BYTES_MAX = 64;

/** A substring search whose worst case is linear in both lengths. */
function includesText(whole: Operand, part: Operand): boolean {
  const length = part.end - part.start;
  if (length > whole.end - whole.start) return false;
  const wanted = part.bytes.subarray(part.start, part.end);
  const searched = whole.bytes.subarray(whole.start, whole.end);
  return length <= QUICK_BYTES_MAX ? searched.includes(wanted) : includesLong(searched, wanted);
}

/** The Knuth-Morris-Pratt search. */
function includesLong(searched: Buffer, wanted: Buffer): boolean {
  const borders = bordersOf(wanted);
  let matched = 0;
  for (const byte of searched) {
    while (matched > 0 && wanted[matched] !== byte) matched = borders[matched - 1];
    if (wanted[matched] === byte) matched++;
    if (matched === wanted.length) return true;
  }
  return false;
}

/** For each prefix of the text, the length of its longest proper prefix that is also its suffix. */
function bordersOf(text: Buffer): Uint32Array {
  const borders = new Uint32Array(text.length);
  let length = 0;
  for (let at = 1; at < text.length; at++) {
    while (length > 0 && text[at] !== text[length]) length = borders[length - 1];
    if (text[at] === text[length]) length++;
    borders[at] = length;
  }
  return borders;
}
