/** The names clients know the types of values by. */
import type { ValueType } from "@ferrite/storage";

const NAMES: Readonly<Record<ValueType, string>> = {
  0: "string",
  1: "list",
  2: "set",
  3: "zset",
  4: "hash",
  5: "stream",
  6: "MBbloom--",
  7: "MBbloomCF",
  8: "CMSk-TYPE",
  9: "TopK-TYPE",
  10: "TDIS-TYPE",
  11: "vectorset",
};

/** As TYPE answers and SCAN's TYPE option compares. */
export function typeName(type: ValueType): string {
  return NAMES[type];
}
