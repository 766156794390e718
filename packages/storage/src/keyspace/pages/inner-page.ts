/**
 * An inner page of a tree: its children in order.
 *
 *   ( child 48 bits | elements below it u32 | separator with its length ) ...
 *
 * Every element in a child's subtree is at or above its separator, and every element of earlier children is below it. The first child's
 * separator is ignored. Trees without keys have empty separators.
 */
import { copyBytes } from "../entries/copy-bytes.ts";
import { PAGE_ID_BYTES, readPageId, writePageId } from "./tree-root.ts";
import { endAt, prefixBytes, writePrefix } from "./prefixed.ts";

const COUNT_OFFSET: number = PAGE_ID_BYTES;
const SEPARATOR_OFFSET: number = COUNT_OFFSET + 4;
/** The bytes of a child record before its separator. */
export const INNER_HEAD_BYTES: number = SEPARATOR_OFFSET;

export function innerPageId(buffer: Uint8Array, at: number): number {
  return readPageId(buffer, at);
}

export function innerCount(buffer: Uint8Array, at: number): number {
  const from = at + COUNT_OFFSET;
  return (
    (buffer[from] |
      (buffer[from + 1] << 8) |
      (buffer[from + 2] << 16) |
      (buffer[from + 3] << 24)) >>>
    0
  );
}

export function setInnerCount(buffer: Uint8Array, at: number, count: number): void {
  const from = at + COUNT_OFFSET;
  buffer[from] = count;
  buffer[from + 1] = count >>> 8;
  buffer[from + 2] = count >>> 16;
  buffer[from + 3] = count >>> 24;
}

export function addToInnerCount(buffer: Uint8Array, at: number, change: number): void {
  setInnerCount(buffer, at, innerCount(buffer, at) + change);
}

/** Where the next child begins. */
export function innerEnd(buffer: Uint8Array, at: number): number {
  return endAt(buffer, at + SEPARATOR_OFFSET);
}

export function innerBytes(separatorLength: number): number {
  return INNER_HEAD_BYTES + prefixBytes(separatorLength) + separatorLength;
}

export interface InnerChild {
  readonly id: number;
  readonly count: number;
  readonly separator: Uint8Array;
}

export function writeInner(buffer: Uint8Array, at: number, child: InnerChild): void {
  writePageId(buffer, at, child.id);
  setInnerCount(buffer, at, child.count);
  const from = writePrefix(buffer, at + INNER_HEAD_BYTES, child.separator.length);
  copyBytes(child.separator, 0, child.separator.length, buffer, from);
}
