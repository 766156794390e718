/**
 * The node's half of the value type registry. It is keyed by the storage package's `ValueType`, so a type that is missing here does not
 * compile. DESIGN.md describes how to add a type.
 */
import { ValueType } from "@ferrite/storage";
import { hashType } from "./hash/value-type.ts";
import { jsonType } from "./json/value-type.ts";
import { listType } from "./list/value-type.ts";
import { setType } from "./set/value-type.ts";
import { sketchType } from "./sketch/value-type.ts";
import { sortedSetType } from "./sorted-set/value-type.ts";
import { streamType } from "./stream/value-type.ts";
import { stringType } from "./string/value-type.ts";
import type { ValueTypeSpec } from "./value-type-spec.ts";
import { vectorSetType } from "./vector-set/value-type.ts";

export const VALUE_TYPES: Readonly<Record<ValueType, ValueTypeSpec>> = {
  [ValueType.String]: stringType,
  [ValueType.List]: listType,
  [ValueType.Set]: setType,
  [ValueType.SortedSet]: sortedSetType,
  [ValueType.Hash]: hashType,
  [ValueType.Stream]: streamType,
  [ValueType.Bloom]: sketchType("MBbloom--", ["Bloom filter", "Bloom filters"]),
  [ValueType.Cuckoo]: sketchType("MBbloomCF", ["cuckoo filter", "cuckoo filters"]),
  [ValueType.CountMin]: sketchType("CMSk-TYPE", ["count-min sketch", "count-min sketches"]),
  [ValueType.TopK]: sketchType("TopK-TYPE", ["top-k list", "top-k lists"]),
  [ValueType.TDigest]: sketchType("TDIS-TYPE", ["t-digest", "t-digests"]),
  [ValueType.VectorSet]: vectorSetType,
  [ValueType.Json]: jsonType,
};

/** The name in the reply of TYPE, and in the TYPE option of SCAN. */
export function typeName(type: ValueType): string {
  return VALUE_TYPES[type].name;
}
