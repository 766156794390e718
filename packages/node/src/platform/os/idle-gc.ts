/**
 * Collects garbage when the node is idle. V8 collects only on allocation, so an idle node would keep the garbage of its
 * last work, such as snapshot buffers or all keys after FLUSHALL. It then returns the freed memory to the system.
 */
import { getHeapSpaceStatistics, getHeapStatistics } from "node:v8";
import { measureMemory } from "node:vm";
import { untouchedBytes } from "@ferrite/storage";

/*
 * Returns freed memory to the operating system. glibc does that by itself only for the end of its heap, so one lasting allocation keeps
 * the pages of all freed buffers below it resident.
 */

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

/** Suppresses Node's one-time ExperimentalWarning, which is not JSON and which operators cannot act on. */
export function withoutWarnings<Result>(run: () => Result): Result {
  const emitWarning: unknown = Reflect.get(process, "emitWarning");
  Reflect.set(process, "emitWarning", () => undefined);
  try {
    return run();
  } finally {
    Reflect.set(process, "emitWarning", emitWarning);
  }
}

export const MOMENT_MS = 1000;
/** The node is idle after this many consecutive samples with lower utilization and less growth than the next two limits. */
export const REST_MOMENTS = 2;
export const IDLE_UTILIZATION = 0.05;
export const IDLE_GROWTH_BYTES: number = 512 * 1024;
/** Less garbage is not worth a collection, which takes about 60 ms of CPU time. */
export const GARBAGE_BYTES_MIN: number = 4 * 1024 * 1024;

export interface Moment {
  /** The event loop's utilization during the sample. */
  readonly utilization: number;
  /** The memory in use at the end of the sample, excluding keys, values and cached log entries. */
  readonly overheadBytes: number;
}

/**
 * Decides when to collect. Garbage cannot be measured, so growth of the overhead since the last collection stands in
 * for it.
 */
export class IdleWatch {
  #leastBytes: number;
  #lastBytes: number;
  #restMoments = 0;

  constructor(overheadBytes: number) {
    this.#leastBytes = overheadBytes;
    this.#lastBytes = overheadBytes;
  }

  isCollectionDue({ utilization, overheadBytes }: Moment): boolean {
    const isIdle =
      utilization < IDLE_UTILIZATION && overheadBytes - this.#lastBytes < IDLE_GROWTH_BYTES;
    this.#restMoments = isIdle ? this.#restMoments + 1 : 0;
    this.#lastBytes = overheadBytes;
    this.#leastBytes = Math.min(this.#leastBytes, overheadBytes);
    if (this.#restMoments < REST_MOMENTS) return false;
    if (overheadBytes - this.#leastBytes < GARBAGE_BYTES_MIN) return false;
    this.#leastBytes = overheadBytes;
    return true;
  }
}

/**
 * Affects the whole process, and stops if a collection fails. Returns a function that stops it. `mayBlock` announces the release of
 * memory, which blocks the event loop.
 */
export function collectWhenIdle(
  datasetBytes: () => number,
  failed: (error: unknown) => void,
  mayBlock: () => void,
): () => void {
  const watch = new IdleWatch(lastingBytes() - datasetBytes());
  // Resident memory that V8 does not count grows when buffers are freed.
  const unusedWatch = new IdleWatch(residentBytes() - lastingBytes());
  let release: (() => void) | null = null;
  let before = performance.eventLoopUtilization();
  const timer = setInterval(() => {
    const now = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(now, before);
    before = now;
    const usedBytes = lastingBytes();
    if (unusedWatch.isCollectionDue({ utilization, overheadBytes: residentBytes() - usedBytes })) {
      mayBlock();
      (release ??= freeMemoryRelease())?.();
    }
    const overheadBytes = usedBytes - datasetBytes();
    if (!watch.isCollectionDue({ utilization, overheadBytes })) return;
    collectInSteps().catch((error: unknown) => {
      clearInterval(timer);
      failed(error);
    });
  }, MOMENT_MS).unref();
  return () => clearInterval(timer);
}

/** Excludes the young generation, which heartbeats fill and V8 empties by itself. */
function lastingBytes(): number {
  const old = getHeapSpaceStatistics().filter((space) => !space.space_name.startsWith("new_"));
  const heapBytes = old.reduce((sum, space) => sum + space.space_used_size, 0);
  return heapBytes + getHeapStatistics().external_memory - untouchedBytes();
}

/** `measureMemory` is the only way to start an incremental collection, during which clients are still served. */
async function collectInSteps(): Promise<void> {
  await withoutWarnings(() => measureMemory({ execution: "eager" } as object));
}

/** Returns 0 if the size cannot be read, for which Node.js has to open a file. */
function residentBytes(): number {
  try {
    return process.memoryUsage.rss();
  } catch {
    // File descriptors are exhausted. The next sample tries again.
    return 0;
  }
}
