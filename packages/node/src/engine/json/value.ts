/** A parsed JSON value. */
import { BYTES_PER_STEP, type Charge } from "./limits.ts";

/** A floating-point number without a fraction, such as 1.0 or 1e30, which must not turn into an integer. */
export class WholeFloat {
  readonly value: number;

  constructor(value: number) {
    this.value = value;
  }
}

/** A `number` is a safe integer or has a fraction. A `bigint` is any other integer from -2^63 to 2^64 - 1. */
export type JsonNumber = number | bigint | WholeFloat;

/** Strings and member names are byte strings: each character is one byte of their UTF-8. */
export type JsonValue = null | boolean | JsonNumber | string | JsonValue[] | JsonObject;
export type JsonObject = Map<string, JsonValue>;

export function isNumber(value: JsonValue | undefined): value is JsonNumber {
  return typeof value === "number" || typeof value === "bigint" || value instanceof WholeFloat;
}

export function isInteger(value: JsonValue): value is number | bigint {
  return typeof value === "bigint" || Number.isInteger(value);
}

/** The nearest double, or null if the value is not a number. */
export function numberOf(value: JsonValue): number | null {
  if (typeof value === "number") return value;
  if (typeof value === "bigint") return Number(value);
  return value instanceof WholeFloat ? value.value : null;
}

/** The UTF-8 of a string as a byte string, or null if the value is not a string. */
export function stringBytesOf(value: JsonValue): string | null {
  return typeof value === "string" ? value : null;
}

export function floatValue(value: number): JsonNumber {
  return Number.isInteger(value) ? new WholeFloat(value) : value;
}

/** An integer beyond 64 bits becomes a floating-point number. */
export function integerValue(value: bigint): JsonNumber {
  const rounded = Number(value);
  if (Number.isSafeInteger(rounded)) return rounded;
  return value >= -(2n ** 63n) && value < 2n ** 64n ? value : new WholeFloat(rounded);
}

/** The name that JSON.TYPE replies. */
export function typeNameOf(value: JsonValue): string {
  if (value === null) return "null";
  if (isNumber(value)) return isInteger(value) ? "integer" : "number";
  if (typeof value === "object") return Array.isArray(value) ? "array" : "object";
  return typeof value;
}

/** Negative, zero or positive. The comparison is exact, also between an integer and a floating-point number. */
export function compareNumbers(first: JsonNumber, second: JsonNumber): number {
  const left = first instanceof WholeFloat ? first.value : first;
  const right = second instanceof WholeFloat ? second.value : second;
  return left < right ? -1 : Number(left > right);
}

/** Deep equality, regardless of member order. With `isStrict`, 1 and 1.0 differ. */
export function isEqual(
  left: JsonValue,
  right: JsonValue | undefined,
  isStrict: boolean,
  charge: Charge,
): boolean {
  charge(typeof left === "string" ? 1 + left.length / BYTES_PER_STEP : 1);
  if (isNumber(left) && isNumber(right)) {
    return compareNumbers(left, right) === 0 && (!isStrict || isInteger(left) === isInteger(right));
  }
  if (Array.isArray(left) && Array.isArray(right)) {
    return (
      left.length === right.length &&
      left.every((element, index) => isEqual(element, right[index], isStrict, charge))
    );
  }
  if (!(left instanceof Map && right instanceof Map)) return left === right;
  if (left.size !== right.size) return false;
  for (const [name, member] of left) {
    charge(1 + name.length / BYTES_PER_STEP);
    if (!isEqual(member, right.get(name), isStrict, charge)) return false;
  }
  return true;
}
