/** The number that a text stands for when elements are sorted, as C's strtod reads it. */
import { parseDouble } from "../arguments/double.ts";
import { addEffort } from "../effort.ts";
import type { Found } from "./sort-pattern.ts";

const BLANKS = /^[\t-\r ]+/;

/** NaN when it is none. An empty text is 0, blanks before a number are skipped, and a zero byte ends it. */
export function sortWeight({ buffer, start, end }: Found): number {
  addEffort((end - start) >>> 1);
  const weight = parseDouble(buffer, start, end);
  if (!Number.isNaN(weight)) return weight;
  const zero = buffer.subarray(start, end).indexOf(0);
  const text = buffer.toString("latin1", start, zero < 0 ? end : start + zero);
  if (text === "") return 0;
  const bytes = Buffer.from(text.replace(BLANKS, ""), "latin1");
  return parseDouble(bytes, 0, bytes.length);
}
