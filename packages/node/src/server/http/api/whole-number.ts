import { z } from "zod";

/** A whole number of a query, which is text there. */
export function wholeNumber(range: {
  readonly min: number;
  readonly max: number;
}): z.ZodType<number> {
  const number = z.int().min(range.min).max(range.max);
  return z.preprocess((text) => (isDigits(text) ? Number(text) : text), number);
}

function isDigits(text: unknown): boolean {
  return typeof text === "string" && /^\d{1,16}$/.test(text);
}
