/** Opens vector sets and finds their elements for the vector set commands. */
import { ValueType, type Quantization } from "@ferrite/storage";
import type { KeyContext } from "../command.ts";
import { findOfType, findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";

/** "absent": the key is missing. "refused": it holds another type, and WRONGTYPE has been sent. */
export type Found = "open" | "absent" | "refused";

/** Opens the set whose key is argument 1, for a read. */
export function openSetToRead(context: KeyContext): Found {
  return open(context, findOfTypeToRead(context, 1, ValueType.VectorSet));
}

export function openSetToWrite(context: KeyContext): Found {
  return open(context, findOfType(context, 1, ValueType.VectorSet));
}

function open({ keyspace }: KeyContext, ref: number): Found {
  if (ref === OTHER_TYPE) return "refused";
  if (ref === 0) return "absent";
  keyspace.vectorSets.open(ref);
  return "open";
}

/** Positions the open set on the element that argument `index` names. Returns false if there is none. */
export function findElement({ argv, keyspace }: KeyContext, index: number): boolean {
  return keyspace.vectorSets.find(argv.buffer, argv.starts[index], argv.ends[index]);
}

/** The names of the quantizations in VINFO and VEMB. */
const NAMES: Readonly<Record<Quantization, string>> = { 0: "f32", 1: "int8", 2: "bin" };

export function quantizationName(quantization: Quantization): string {
  return NAMES[quantization];
}

/** Replies with the attribute of the current element, or with null. */
export function replyAttribute({ keyspace, reply }: KeyContext): void {
  const { buffer, attributeStart, attributeEnd } = keyspace.vectorSets;
  if (attributeStart === attributeEnd) reply.nullBulk();
  else reply.bulkRange(buffer, attributeStart, attributeEnd);
}
