/**
 * The numbers of pages (B+ tree nodes) have 48 bits, little-endian. At a million new pages per second they last for
 * nine years.
 */
export const PAGE_ID_BYTES = 6;

export function readPageId(buffer: Uint8Array, at: number): number {
  const low = buffer[at] | (buffer[at + 1] << 8) | (buffer[at + 2] << 16) | (buffer[at + 3] << 24);
  const high = buffer[at + 4] | (buffer[at + 5] << 8);
  // The separate branch lets V8 use small integers until it sees a large number.
  return high === 0 && low >= 0 ? low : high * 2 ** 32 + (low >>> 0);
}

export function writePageId(buffer: Uint8Array, at: number, id: number): void {
  const low = id | 0;
  const high = id >= 0 && id < 2 ** 32 ? 0 : Math.floor(id / 2 ** 32);
  buffer[at] = low;
  buffer[at + 1] = low >>> 8;
  buffer[at + 2] = low >>> 16;
  buffer[at + 3] = low >>> 24;
  buffer[at + 4] = high;
  buffer[at + 5] = high >>> 8;
}
