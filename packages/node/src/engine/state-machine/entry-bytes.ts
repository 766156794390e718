/**
 * Memory for the data of entries. Small ones are cut from a block, since memory of its own costs a batch more than its copy does.
 *
 * Not from Buffer's pool: whatever is cut from that and lives long would hold a whole block of entries. These go in the order in which they came.
 */
export const BLOCK_BYTES: number = 32 * 1024;
/** Longer data gets memory of its own. */
export const CUT_BYTES_MAX = 4096;

let block: ArrayBuffer = new ArrayBuffer(BLOCK_BYTES);
let usedBytes = 0;

/** To be filled by the caller. */
export function entryBytes(length: number): Buffer {
  if (length > CUT_BYTES_MAX) return Buffer.allocUnsafeSlow(length);
  if (usedBytes + length > BLOCK_BYTES) {
    block = new ArrayBuffer(BLOCK_BYTES);
    usedBytes = 0;
  }
  usedBytes += length;
  return Buffer.from(block, usedBytes - length, length);
}
