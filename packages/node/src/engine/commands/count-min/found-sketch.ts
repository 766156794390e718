/** How the commands on count-min sketches find theirs. */
import { ValueType } from "@ferrite/storage";
import type { KeyContext } from "../command.ts";
import { findOfType, findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { CountMinSketch } from "./count-min-sketch.ts";

/** The one whose key is argument `index`; null after an answer. */
export function requireSketch(
  context: KeyContext,
  index: number,
  find: typeof findOfType = findOfTypeToRead,
): CountMinSketch | null {
  const ref = find(context, index, ValueType.CountMin);
  if (ref === 0) context.reply.error("CMS: key does not exist");
  return ref === 0 || ref === OTHER_TYPE ? null : CountMinSketch.at(context.keyspace, ref);
}

export function requireSketchToChange(context: KeyContext): CountMinSketch | null {
  return requireSketch(context, 1, findOfType);
}
