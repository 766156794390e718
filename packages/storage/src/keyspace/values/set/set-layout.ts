/**
 * How the members of a set lie in memory.
 *
 *   integers  | the numbers in rising order, see integer-row.ts |     while there are no others and they are few
 *   packed    | members in the order in which they came |             while few and short
 *   tree      | the root of a tree of members by hash |
 */
import { endAt, startAt } from "../../pages/prefixed.ts";
import { startsWith } from "../../pages/byte-order.ts";
import { ENCODING_PACKED, ENCODING_PAGED } from "../collection-entries.ts";
import { HASH_PREFIX_BYTES } from "../hashed-key.ts";
import { ValueType } from "../value-type.ts";
import type { TreeShape } from "../../pages/tree-shape.ts";

export type SetLayout = "integers" | "packed" | "tree";

export const SET_SHAPE: TreeShape = {
  element: "key",
  keyBytesMin: HASH_PREFIX_BYTES,
  hashOffset: 0,
  leafBytesMax: 1000,
  mayBeCold: true,
};

/** Encodings of integers, by the bytes that each takes. */
const ENCODING_BY_WIDTH: Readonly<Record<number, number>> = { 2: 2, 4: 3, 8: 4 };
export const INTEGER_ENCODINGS: readonly number[] = Object.values(ENCODING_BY_WIDTH);
const WIDTHS = [0, 0, 2, 4, 8];

export const PACKED_SET: number = (ENCODING_PACKED << 4) | ValueType.Set;
export const PAGED_SET: number = (ENCODING_PAGED << 4) | ValueType.Set;

export function integerSetOf(width: number): number {
  return (ENCODING_BY_WIDTH[width] << 4) | ValueType.Set;
}

export function layoutOf(encoding: number): SetLayout {
  if (encoding === ENCODING_PAGED) return "tree";
  return encoding === ENCODING_PACKED ? "packed" : "integers";
}

/** Bytes of each integer; 0 for an encoding of something else. */
export function widthOfEncoding(encoding: number): number {
  return WIDTHS[encoding] ?? 0;
}

/** Returns the offset of a member's length prefix in a packed set, or -1. */
export function findPacked(
  buffer: Uint8Array,
  from: number,
  to: number,
  bytes: Uint8Array,
  start: number,
  end: number,
): number {
  const length = end - start;
  for (let at = from, next = from; at < to; at = next) {
    const member = startAt(buffer, at);
    next = endAt(buffer, at);
    if (next - member === length && startsWith(buffer, member, bytes, start, end)) return at;
  }
  return -1;
}
