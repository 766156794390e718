/** Turns a parsed expression into a function of a row. */
import { power, quickPower } from "../../../engine/lua/numbers/elementary.ts";
import type { Expression } from "../../../engine/search/aggregate/expression-parser.ts";
import { quoted, SearchError, unsupported } from "../../../engine/search/argument-reader.ts";
import { EXACT_MATH_NS, FUNCTIONS, requireNumber } from "./functions.ts";
import type { Meter } from "./meter.ts";
import { bytesOf, compareValues, numberIn, type Row, type Value } from "./values.ts";

const OPERATOR_NS = 60;
const CALL_NS = 150;
/** The cost per byte of a value that an operator or a function reads. */
const BYTE_NS = 10;

/** @throws SearchError */
export type Evaluate = (row: Row) => Value;
type Operator = (one: Value, other: Value, meter: Meter) => number;

function arithmetic(compute: (one: number, other: number, meter: Meter) => number): Operator {
  return (one, other, meter) => compute(requireNumber(one), requireNumber(other), meter) + 0;
}

/** As in Redis, a string that is compared with a number must hold a number. */
function ordering(holds: (order: number) => boolean): Operator {
  return (one, other) => {
    const hasNumber = typeof one === "number" || typeof other === "number";
    if (!hasNumber || one === null || other === null) return +holds(compareValues(one, other));
    const [first, second] = [requireNumber(one), requireNumber(other)];
    return +holds(first === second ? 0 : first - second);
  };
}

function isEqual(one: Value, other: Value): boolean {
  const hasNumber = typeof one === "number" || typeof other === "number";
  return hasNumber ? numberIn(one) === numberIn(other) : compareValues(one, other) === 0;
}

const OPERATORS: Readonly<Record<string, Operator>> = {
  "+": arithmetic((one, other) => one + other),
  "-": arithmetic((one, other) => one - other),
  "*": arithmetic((one, other) => one * other),
  "/": arithmetic((one, other) => one / other),
  "%": arithmetic((one, other, meter) => {
    // The remainder takes one step for each bit of the quotient.
    meter.work(Math.abs(one / other) > 2 ** 32 ? 10_000 : OPERATOR_NS);
    return one % other;
  }),
  "^": arithmetic((one, other, meter) => {
    const quick = quickPower(one, other);
    meter.work(quick === undefined ? 2 * EXACT_MATH_NS : CALL_NS);
    return quick ?? power(one, other);
  }),
  "==": (one, other) => +isEqual(one, other),
  "!=": (one, other) => +!isEqual(one, other),
  "<": ordering((order) => order < 0),
  "<=": ordering((order) => order <= 0),
  ">": ordering((order) => order > 0),
  ">=": ordering((order) => order >= 0),
};

export function isTrue(value: Value): boolean {
  return typeof value === "number" ? value !== 0 : value !== null && value.length > 0;
}

/** @throws SearchError for an unknown function or a wrong number of arguments */
export function compile(expression: Expression, meter: Meter): Evaluate {
  switch (expression.kind) {
    case "constant":
      return () => expression.value;
    case "property":
      return ({ values }) => {
        const value = values[expression.slot];
        if (value !== undefined) return value;
        throw new SearchError(
          `ERR a row has no value for the property ${quoted(expression.name)}; test it with exists()`,
        );
      };
    case "not": {
      const operand = compile(expression.operand, meter);
      return (row) => {
        meter.work(OPERATOR_NS);
        return +!isTrue(operand(row));
      };
    }
    case "call":
      return compileCall(expression.name, expression.operands, meter);
    case "chain":
      break;
  }
  const operands = [expression.first, ...expression.rest.map(([, operand]) => operand)].map(
    (operand) => compile(operand, meter),
  );
  const [[symbol]] = expression.rest;
  if (symbol === "&&" || symbol === "||") {
    const decisive = symbol === "||";
    return (row) => {
      meter.work(operands.length * OPERATOR_NS);
      return +(operands.some((operand) => isTrue(operand(row)) === decisive) === decisive);
    };
  }
  const operators = expression.rest.map(([operator]) => OPERATORS[operator]);
  return (row) => {
    let result = operands[0](row);
    for (let at = 0; at < operators.length; at++) {
      const value = operands[at + 1](row);
      meter.work(OPERATOR_NS + readingNs(result) + readingNs(value));
      result = operators[at](result, value, meter);
    }
    return result;
  };
}

function compileCall(name: string, given: readonly Expression[], meter: Meter): Evaluate {
  const operands = given.map((operand) => compile(operand, meter));
  if (name === "case") {
    requireCount(name, operands.length, 3, 3);
    return (row) => {
      meter.work(OPERATOR_NS);
      return operands[isTrue(operands[0](row)) ? 1 : 2](row);
    };
  }
  if (name === "exists") {
    requireCount(name, operands.length, 1, 1);
    const [operand] = given;
    return (row) => {
      meter.work(OPERATOR_NS);
      const value = operand.kind === "property" ? row.values[operand.slot] : operands[0](row);
      return +(value !== undefined && value !== null);
    };
  }
  if (name === "matched_terms") throw unsupported("the function matched_terms");
  const known = FUNCTIONS.get(name);
  if (known === undefined) throw new SearchError(`ERR Unknown function name ${quoted(name)}`);
  requireCount(name, operands.length, known.countMin, known.countMax);
  return (row) => {
    const values = operands.map((operand) => operand(row));
    for (const value of values) meter.work(CALL_NS + readingNs(value));
    const result = known.run(values, meter);
    return result === 0 ? 0 : result;
  };
}

function readingNs(value: Value): number {
  return typeof value === "number" ? 0 : bytesOf(value) * BYTE_NS;
}

function requireCount(name: string, count: number, countMin: number, countMax: number): void {
  if (count >= countMin && count <= countMax) return;
  const range = countMax === Infinity ? `at least ${countMin}` : `${countMin} to ${countMax}`;
  const expected = countMin === countMax ? countMin : range;
  throw new SearchError(`ERR Function '${name}' expects ${expected} arguments, but got ${count}`);
}
