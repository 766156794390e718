/** Keeps the heaps of worker threads small. */
import type { ResourceLimits } from "node:worker_threads";
import { collectGarbage } from "./full-gc.ts";

/** For a thread that holds little. V8 maps another copy of its built-in code (2 MiB) for each heap that may reach 2 GiB. */
export const SMALL_THREAD_LIMITS: ResourceLimits = {
  maxYoungGenerationSizeMb: 1,
  maxOldGenerationSizeMb: 128,
};

/** By then a node has usually loaded its code, which is slower once `collectGarbage` has changed a flag of V8. */
const SHRINK_AFTER_MS = 5000;

/** Loading leaves a third of a thread's heap as garbage, and a thread that allocates little would never collect it. */
export function shrinkHeapAfterLoading(): void {
  setTimeout(() => collectGarbage({ shrinks: true }), SHRINK_AFTER_MS).unref();
}
