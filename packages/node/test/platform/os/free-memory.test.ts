import { expect, it } from "vitest";
import { freeMemoryRelease } from "../../../src/platform/os/idle-gc.ts";
import { collectGarbage } from "../../../src/platform/os/full-gc.ts";

const { header } = process.report.getReport() as { header: { glibcVersionRuntime?: string } };
const BUFFERS = 4096;
/** The size of a buffer. It is too small for glibc to give each buffer its own memory mapping. */
const BUFFER_BYTES = 32 * 1024;

it.runIf(header.glibcVersionRuntime !== undefined)(
  "freeMemoryRelease returns the memory pages of freed buffers to the operating system, even if they lie between live buffers",
  () => {
    const buffers = Array.from({ length: BUFFERS }, (): Buffer | null =>
      Buffer.alloc(BUFFER_BYTES, 1),
    );
    for (let at = 0; at < BUFFERS; at++) if (at % 16 !== 0) buffers[at] = null;
    // The second collection waits until the first has freed its buffers.
    collectGarbage();
    collectGarbage();
    const before = process.memoryUsage.rss();
    freeMemoryRelease()!();
    expect(before - process.memoryUsage.rss()).toBeGreaterThan((BUFFERS * BUFFER_BYTES) / 2);
    expect(buffers[0]).toEqual(Buffer.alloc(BUFFER_BYTES, 1));
  },
);
