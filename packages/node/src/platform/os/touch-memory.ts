/**
 * Writes to new memory from the thread pool first, so that the main thread does not wait for the kernel to allocate a
 * huge page.
 */
import { randomFill } from "node:crypto";

/**
 * Call for consecutive parts of a region, each smaller than a huge page, so that their last bytes touch every page.
 * `randomFill` is used because it writes from the pool without an open file. If it fails, the page is allocated on
 * first use.
 */
export function touchMemory(bytes: Uint8Array, done: () => void): void {
  randomFill(bytes, bytes.length - 1, 1, () => done());
}
