/**
 * Returns freed memory to the operating system. glibc does that by itself only for the end of its heap, so one lasting allocation keeps
 * the pages of all freed buffers below it resident.
 */
import { withoutWarnings } from "./node-warnings.ts";

/** Returns a function that releases the free pages of all threads, or null without glibc or `node:ffi`. */
export function freeMemoryRelease(): (() => void) | null {
  try {
    const { functions } = withoutWarnings(() =>
      process
        .getBuiltinModule("node:ffi")
        .dlopen(null, { malloc_trim: { arguments: ["u64"], return: "i32" } }),
    );
    return () => void functions.malloc_trim(0n);
  } catch {
    // Other C libraries lack the function, and an option of Node.js may forbid the module.
    return null;
  }
}
