import { formatNumber } from "../numbers/format-number.ts";
import { parseNumber } from "../numbers/parse-number.ts";
import { spendSteps } from "../values/meter.ts";
import type { LuaValue } from "../values/value.ts";

/** What a number with a fraction costs that becomes a text, or is read from one. */
const CONVERSION_STEPS = 20;

/** A number as a string. */
export function textOf(value: number): string {
  if (!Number.isInteger(value)) spendSteps(CONVERSION_STEPS);
  return formatNumber(value);
}

/** A number, or a string that says one; else undefined. */
export function toNumber(value: LuaValue): number | undefined {
  if (typeof value === "number") return value;
  if (typeof value !== "string") return undefined;
  spendSteps(CONVERSION_STEPS + (value.length >>> 3));
  return parseNumber(value);
}
