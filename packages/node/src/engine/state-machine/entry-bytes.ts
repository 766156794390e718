/**
 * Allocates the data of log entries. Small entries share a block, because a separate allocation costs more than copying the batch.
 *
 * Node's Buffer pool is not used, because any long-lived buffer from it would pin a whole block of entries. Entries themselves are freed in
 * allocation order.
 */
export const BLOCK_BYTES: number = 32 * 1024;
/** Longer data gets memory of its own. */
export const CUT_BYTES_MAX = 4096;

let block: ArrayBuffer = new ArrayBuffer(BLOCK_BYTES);
let usedBytes = 0;

/** The caller must fill the returned buffer. */
export function entryBytes(length: number): Buffer {
  if (length > CUT_BYTES_MAX) return Buffer.allocUnsafeSlow(length);
  if (usedBytes + length > BLOCK_BYTES) {
    block = new ArrayBuffer(BLOCK_BYTES);
    usedBytes = 0;
  }
  usedBytes += length;
  return Buffer.from(block, usedBytes - length, length);
}
