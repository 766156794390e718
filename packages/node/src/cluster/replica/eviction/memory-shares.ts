/** How tiering divides `maxmemory`. Each function takes Infinity for a node without a limit. */
import { SEGMENT_BYTES_MAX, SEGMENT_BYTES_MIN } from "../../../engine/state-machine/spills.ts";

const MIB = 1024 * 1024;
const CACHE_BYTES_MIN = MIB;
const CACHE_BYTES_WITHOUT_LIMIT = 64 * MIB;
/** Apply waits before it moves further values while this many segments are not on disk. */
export const UNWRITTEN_SEGMENTS_MAX = 3;

/** Buffers that have left the cache or reached the disk stay in memory until V8 collects them, which it does every 64 MB. */
const GARBAGE_BYTES_MAX = 64 * MIB;

/** The part for keys and resident values: three quarters to seven eighths. The rest is for the cache, segments and their garbage. */
export function residentBytesMax(maxMemoryBytes: number): number {
  return (maxMemoryBytes * 7) / 8 - Math.min(maxMemoryBytes / 8, GARBAGE_BYTES_MAX);
}

export function cacheBytesMax(maxMemoryBytes: number): number {
  if (maxMemoryBytes === Infinity) return CACHE_BYTES_WITHOUT_LIMIT;
  return Math.max(maxMemoryBytes / 16, CACHE_BYTES_MIN);
}

/** The cold values that one request may pin while it waits for further ones. */
export function requestPinnedBytesMax(maxMemoryBytes: number): number {
  return Math.max(4 * cacheBytesMax(maxMemoryBytes), 64 * MIB);
}

export function segmentBytes(maxMemoryBytes: number): number {
  return Math.min(Math.max(Math.floor(maxMemoryBytes / 64), SEGMENT_BYTES_MIN), SEGMENT_BYTES_MAX);
}
