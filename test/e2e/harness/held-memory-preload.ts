/** Loaded into a node (`NODE_OPTIONS=--expose-gc --import`): at SIGUSR2 it writes how many bytes of buffers survive a collection. */
import { renameSync, writeFileSync } from "node:fs";
import { isMainThread } from "node:worker_threads";

const file = process.env["TEST_HELD_MEMORY"];

if (isMainThread && file !== undefined) {
  process.on("SIGUSR2", () => {
    // Another thread frees what the first one has found; the second waits for that.
    gc!();
    gc!();
    writeFileSync(`${file}.new`, String(process.memoryUsage().arrayBuffers));
    renameSync(`${file}.new`, file);
  });
}
