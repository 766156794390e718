import { formatNumber } from "../numbers/format-number.ts";
import { parseNumber } from "../numbers/parse-number.ts";
import { spendSteps } from "../values/meter.ts";
import type { LuaValue } from "../values/value.ts";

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
