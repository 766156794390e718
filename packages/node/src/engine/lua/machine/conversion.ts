import type { LuaValue } from "../values/value.ts";
import { formatNumber, parseNumber } from "../numbers/number-text.ts";
import { spendSteps } from "../values/meter.ts";

/** The cost of formatting a fraction or parsing a number. */
const CONVERSION_STEPS = 20;

export function textOf(value: number): string {
  if (!Number.isInteger(value)) spendSteps(CONVERSION_STEPS);
  return formatNumber(value);
}

/** Coerces a number or numeric string; otherwise returns undefined. */
export function toNumber(value: LuaValue): number | undefined {
  if (typeof value === "number") return value;
  if (typeof value !== "string") return undefined;
  spendSteps(CONVERSION_STEPS + (value.length >>> 3));
  return parseNumber(value);
}

export const INTEGER_LIMIT = 2 ** 63;

/** Converts a double to int64 as C does on x86: out-of-range values become the minimum. */
export function toInteger(value: number): number {
  return Math.abs(value) < INTEGER_LIMIT ? Math.trunc(value) + 0 : -INTEGER_LIMIT;
}
