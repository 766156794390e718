/** How tiering divides `maxmemory`. Each function takes Infinity for a node without a limit. */
import { SEGMENT_BYTES_MAX, SEGMENT_BYTES_MIN } from "../../../engine/state-machine/spills.ts";

const MIB = 1024 * 1024;
const CACHE_BYTES_MIN = MIB;
const CACHE_BYTES_WITHOUT_LIMIT = 64 * MIB;
/** Apply waits before it moves further values while this many segments are not on disk. */
export const UNWRITTEN_SEGMENTS_MAX = 3;

/** The part for keys and resident values. The rest is for the cache, the open segment and the unwritten ones. */
export const RESIDENT_PART: number = 7 / 8;

export function cacheBytesMax(maxMemoryBytes: number): number {
  if (maxMemoryBytes === Infinity) return CACHE_BYTES_WITHOUT_LIMIT;
  return Math.max(maxMemoryBytes / 16, CACHE_BYTES_MIN);
}

export function segmentBytes(maxMemoryBytes: number): number {
  return Math.min(Math.max(Math.floor(maxMemoryBytes / 64), SEGMENT_BYTES_MIN), SEGMENT_BYTES_MAX);
}
