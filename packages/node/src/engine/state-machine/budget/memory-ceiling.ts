/** The memory ceiling: what the data and the memory of one request may take together. */

const MIB = 1024 * 1024;
/** Code, connections, the log cache, writes in flight and fragmentation. A node under load was measured at about 400 MiB. */
const NODE_OVERHEAD_BYTES = 448 * MIB;
/** The ceiling is above `maxmemory` by this part of it, and by at least `MARGIN_BYTES_MIN`. */
const MARGIN_PART = 1 / 8;
export const MARGIN_BYTES_MIN: number = 64 * MIB;
/**
 * The replicated size of the data is a little below the memory usage that is compared with `maxmemory`. This factor
 * allows for that.
 */
const COUNTED_PART = 15 / 16;

export interface NodeMemory {
  /** The memory of the container or machine. */
  readonly processBytes: number;
  /** The limit of the JavaScript heap. */
  readonly heapBytes: number;
}

/** `maxMemoryBytes` is 0 for no limit. */
export function writeCeiling(maxMemoryBytes: number, { processBytes }: NodeMemory): number {
  const marginBytes = Math.max(maxMemoryBytes * MARGIN_PART, MARGIN_BYTES_MIN);
  return Math.min((maxMemoryBytes || Infinity) + marginBytes, processBytes - NODE_OVERHEAD_BYTES);
}

/** A read affects only its own node, so a full cache may send large replies if that node has memory to spare. */
export function readCeiling(maxMemoryBytes: number, memory: NodeMemory): number {
  const spareBytes = Math.min(
    maxMemoryBytes + memory.heapBytes * MARGIN_PART,
    memory.processBytes - NODE_OVERHEAD_BYTES,
  );
  return Math.max(writeCeiling(maxMemoryBytes, memory), spareBytes);
}

/** The `maxmemory` from which a write ceiling was computed, or less if the memory of the process has limited it. */
export function maxMemoryOf(ceilingBytes: number): number {
  return Math.min(ceilingBytes / (1 + MARGIN_PART), ceilingBytes - MARGIN_BYTES_MIN);
}

/** An amount of data that is safely below the `maxmemory` from which a write ceiling was computed. */
export function dataBytesBelow(ceilingBytes: number): number {
  return maxMemoryOf(ceilingBytes) * COUNTED_PART;
}
