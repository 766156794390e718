/** The hash slots of Redis Cluster, and sets of them. */

export const SLOT_COUNT = 16_384;
export const SLOT_LAST = 16_383;

/** Inclusive ranges in ascending order that neither overlap nor touch. */
export type SlotRanges = readonly (readonly [first: number, last: number])[];

export const ALL_SLOTS: SlotRanges = [[0, SLOT_LAST]];

const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;
/** CRC-16/XMODEM */
const POLYNOMIAL = 0x1021;
const CRC_TABLE = Uint16Array.from({ length: 256 }, (_, byte) => {
  let crc = byte << 8;
  for (let bit = 0; bit < 8; bit++) crc = (crc & 0x8000) === 0 ? crc << 1 : (crc << 1) ^ POLYNOMIAL;
  return crc;
});

/** The slot of the key `buffer[start, end)`. If the first pair of braces is not empty, only its content counts. */
export function slotOf(buffer: Uint8Array, start = 0, end: number = buffer.length): number {
  let from = start;
  while (from < end && buffer[from] !== OPEN_BRACE) from++;
  let to = ++from;
  while (to < end && buffer[to] !== CLOSE_BRACE) to++;
  if (to >= end || to === from) {
    from = start;
    to = end;
  }
  let crc = 0;
  for (let at = from; at < to; at++) crc = (crc << 8) ^ CRC_TABLE[((crc >> 8) ^ buffer[at]) & 0xff];
  return crc & SLOT_LAST;
}

export function countSlots(ranges: SlotRanges): number {
  return ranges.reduce((count, [first, last]) => count + last - first + 1, 0);
}

export function hasSlot(ranges: SlotRanges, slot: number): boolean {
  return ranges.some(([first, last]) => first <= slot && slot <= last);
}

/** The arguments may be in any order and may overlap. */
export function joinSlots(...sets: readonly SlotRanges[]): SlotRanges {
  const joined: [number, number][] = [];
  for (const [first, last] of sets.flat().toSorted(([one], [other]) => one - other)) {
    const previous = joined.at(-1);
    if (previous === undefined || first > previous[1] + 1) joined.push([first, last]);
    else previous[1] = Math.max(previous[1], last);
  }
  return joined;
}

export function withoutSlots(ranges: SlotRanges, removed: SlotRanges): SlotRanges {
  const left: [number, number][] = [];
  for (const [first, last] of ranges) {
    let from = first;
    for (const [gapFirst, gapLast] of removed) {
      if (gapLast < from || gapFirst > last) continue;
      if (gapFirst > from) left.push([from, gapFirst - 1]);
      from = gapLast + 1;
    }
    if (from <= last) left.push([from, last]);
  }
  return left;
}

export function commonSlots(one: SlotRanges, other: SlotRanges): SlotRanges {
  return withoutSlots(one, withoutSlots(one, other));
}

/** The `count` highest slots. */
export function lastSlots(ranges: SlotRanges, count: number): SlotRanges {
  const taken: [number, number][] = [];
  let left = count;
  for (const [first, last] of ranges.toReversed()) {
    if (left === 0) break;
    const from = Math.max(first, last - left + 1);
    taken.unshift([from, last]);
    left -= last - from + 1;
  }
  return taken;
}

/** As CLUSTER NODES prints them: `0-99 120 130-140`. */
export function formatSlots(ranges: SlotRanges): string {
  return ranges.map(([first, last]) => (first === last ? first : `${first}-${last}`)).join(" ");
}

export function isSlotRanges(value: unknown): value is SlotRanges {
  let previous = -2;
  return (
    Array.isArray(value) &&
    value.every((range: unknown) => {
      if (!Array.isArray(range) || range.length !== 2 || !range.every(Number.isInteger))
        return false;
      const [first, last] = range as [number, number];
      const isInOrder = first > previous + 1 && first <= last && last <= SLOT_LAST;
      previous = last;
      return isInOrder;
    })
  );
}

/** A client's ID divided by this is the ID of its shard. */
export const CLIENT_IDS_PER_SHARD: number = 2 ** 45;
