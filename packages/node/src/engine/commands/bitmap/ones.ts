import { bitKernel, BLOCK_BYTES, onesOf } from "../algorithms/bit-kernel.ts";

/** For shorter strings, the copy into the kernel costs more than it saves. */
const COPIED_BYTES_MIN = 64;

export function countOnes(buffer: Uint8Array, start: number, end: number): number {
  let ones = 0;
  if (end - start < COPIED_BYTES_MIN) {
    for (let at = start; at < end; at++) ones += onesOf(buffer[at]);
    return ones;
  }
  const kernel = bitKernel();
  for (let at = start; at < end; at += BLOCK_BYTES) {
    const length = Math.min(end - at, BLOCK_BYTES);
    kernel.load(0, length, buffer, at, at + length);
    ones += kernel.functions.countOnes(0, length);
  }
  return ones;
}
