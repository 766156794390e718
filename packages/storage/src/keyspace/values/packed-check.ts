/** Validates small collections that come from a snapshot. */
import { compareBytes } from "../pages/byte-order.ts";
import { countStrings, endAt, startAt } from "../pages/prefixed.ts";
import { ENCODING_PACKED } from "./collection-entries.ts";
import { Int64 } from "./set/int64.ts";
import { areIntegersInOrder } from "./set/integer-row.ts";
import { PACKED_HEAD_BYTES } from "./list/list-elements.ts";
import { SCORE_BYTES } from "./sorted-set/score-bytes.ts";
import { widthOfEncoding } from "./set/set-layout.ts";

const integer = new Int64();
const before = new Int64();

export function isPackedHash(buffer: Uint8Array, start: number, end: number): boolean {
  const strings = countStrings(buffer, start, end);
  return strings > 0 && strings % 2 === 0;
}

export function isPackedList(buffer: Uint8Array, start: number, end: number): boolean {
  const elements = start + PACKED_HEAD_BYTES;
  const count = elements < end ? countStrings(buffer, elements, end, true) : 0;
  return count > 0 && count === (buffer[start] | (buffer[start + 1] << 8));
}

export function isPackedSortedSet(buffer: Uint8Array, start: number, end: number): boolean {
  return countStrings(buffer, start, end) > 0 && areScoredInOrder(buffer, start, end);
}

export function isPackedSet(
  buffer: Uint8Array,
  start: number,
  end: number,
  encoding: number,
): boolean {
  if (encoding === ENCODING_PACKED) return countStrings(buffer, start, end) > 0;
  const width = widthOfEncoding(encoding);
  return (
    width > 0 && end > start && areIntegersInOrder(buffer, start, end, width, [before, integer])
  );
}

/** Whether every string has a score and sorts after its predecessor. The length prefixes must already be validated. */
function areScoredInOrder(buffer: Uint8Array, start: number, end: number): boolean {
  let beforeStart = start;
  let beforeEnd = start;
  for (let at = start; at < end; at = beforeEnd) {
    const from = startAt(buffer, at);
    const to = endAt(buffer, at);
    const isBehind = compareBytes(buffer, beforeStart, beforeEnd, buffer, from, to) < 0;
    if (to - from < SCORE_BYTES || !isBehind) return false;
    beforeStart = from;
    beforeEnd = to;
  }
  return true;
}
