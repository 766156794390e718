import { hasElement } from "./json-array.ts";
import type { Operand } from "./operand.ts";
import { includesText } from "./text-search.ts";

/** Whether `whole` is a list or an array with `part` in it, or a text with the text `part` in it. */
export function isIn(part: Operand, whole: Operand): boolean {
  if (whole.kind === "list") return whole.members!.has(part);
  if (whole.kind === "array") return hasElement(whole, part);
  return part.kind === "text" && whole.kind === "text" && includesText(whole, part);
}
