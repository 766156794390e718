/** The first write to new memory, on a thread of the pool: there nobody waits while the system finds a large page for it. */
import { randomFill } from "node:crypto";

/**
 * For parts of a region in their order, each smaller than a large page: so the last byte of each reaches them all. Random bytes are what
 * Node.js writes in its pool without an open file. Should that fail, the page comes when it is first used.
 */
export function touchMemory(bytes: Uint8Array, done: () => void): void {
  randomFill(bytes, bytes.length - 1, 1, () => done());
}
