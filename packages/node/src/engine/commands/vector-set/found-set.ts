/** How the commands on vector sets get at the set they are about. */
import { ValueType, type Quantization } from "@ferrite/storage";
import type { KeyContext } from "../command.ts";
import { findOfType, findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";

/** "absent": there is no such key. "refused": it holds another type, and the client was told. */
export type Found = "open" | "absent" | "refused";

/** Opens the set whose key is argument 1, for a read. */
export function openSetToRead(context: KeyContext): Found {
  return open(context, findOfTypeToRead(context, 1, ValueType.VectorSet));
}

/** The same for a write. */
export function openSetToWrite(context: KeyContext): Found {
  return open(context, findOfType(context, 1, ValueType.VectorSet));
}

function open({ keyspace }: KeyContext, ref: number): Found {
  if (ref === OTHER_TYPE) return "refused";
  if (ref === 0) return "absent";
  keyspace.vectorSets.open(ref);
  return "open";
}

/** To the element of the open set that argument `index` names; false when there is none. */
export function findElement({ argv, keyspace }: KeyContext, index: number): boolean {
  return keyspace.vectorSets.find(argv.buffer, argv.starts[index], argv.ends[index]);
}

/** As VINFO and VEMB call the ways in which vectors are kept. */
const NAMES: Readonly<Record<Quantization, string>> = { 0: "f32", 1: "int8", 2: "bin" };

export function quantizationName(quantization: Quantization): string {
  return NAMES[quantization];
}

/** Answers with the attribute of the element that was found, or null. */
export function replyAttribute({ keyspace, reply }: KeyContext): void {
  const { buffer, attributeStart, attributeEnd } = keyspace.vectorSets;
  if (attributeStart === attributeEnd) reply.nullBulk();
  else reply.bulkRange(buffer, attributeStart, attributeEnd);
}
