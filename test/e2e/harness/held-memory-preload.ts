/**
 * Preloaded into a node (`NODE_OPTIONS=--expose-gc --import`). On SIGUSR2 it writes the size of the buffers that
 * survive garbage collection.
 */
import { renameSync, writeFileSync } from "node:fs";
import { isMainThread } from "node:worker_threads";

const file = process.env["TEST_HELD_MEMORY"];

if (isMainThread && file !== undefined) {
  process.on("SIGUSR2", () => {
    // Buffers are freed in the background, and the second collection waits for that.
    gc!();
    gc!();
    writeFileSync(`${file}.new`, String(process.memoryUsage().arrayBuffers));
    renameSync(`${file}.new`, file);
  });
}
