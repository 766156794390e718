/**
 * V8 collects when more is allocated. A node that comes to rest allocates next to nothing, and would keep what its last work left
 * behind: the buffers of a snapshot, or all keys after FLUSHALL.
 */
import { getHeapSpaceStatistics, getHeapStatistics } from "node:v8";
import { measureMemory } from "node:vm";
import { untouchedBytes } from "@ferrite/storage";

export const MOMENT_MS = 1000;
/** Rest is so many moments in a row in which the loop works for less than this part, and less than this is added. */
export const REST_MOMENTS = 2;
export const REST_UTILIZATION = 0.05;
export const REST_GROWTH_BYTES: number = 512 * 1024;
/** Less is not worth a collection, which takes some 60 ms of a core. */
export const GARBAGE_BYTES_MIN: number = 4 * 1024 * 1024;

export interface Moment {
  /** The part of it in which the event loop worked. */
  readonly utilization: number;
  /** What the process holds at its end besides keys, values and cached log entries. */
  readonly overheadBytes: number;
}

/** Decides. What is garbage can not be seen: it is looked for when the overhead has grown since the last collection. */
export class IdleWatch {
  #leastBytes: number;
  #lastBytes: number;
  #restMoments = 0;

  constructor(overheadBytes: number) {
    this.#leastBytes = overheadBytes;
    this.#lastBytes = overheadBytes;
  }

  isCollectionDue({ utilization, overheadBytes }: Moment): boolean {
    const isResting =
      utilization < REST_UTILIZATION && overheadBytes - this.#lastBytes < REST_GROWTH_BYTES;
    this.#restMoments = isResting ? this.#restMoments + 1 : 0;
    this.#lastBytes = overheadBytes;
    this.#leastBytes = Math.min(this.#leastBytes, overheadBytes);
    if (this.#restMoments < REST_MOMENTS) return false;
    if (overheadBytes - this.#leastBytes < GARBAGE_BYTES_MIN) return false;
    this.#leastBytes = overheadBytes;
    return true;
  }
}

/** For the whole process, until a collection fails. Returns what ends it. */
export function collectWhenIdle(
  datasetBytes: () => number,
  failed: (error: unknown) => void,
): () => void {
  const watch = new IdleWatch(lastingBytes() - datasetBytes());
  let before = performance.eventLoopUtilization();
  const timer = setInterval(() => {
    const now = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(now, before);
    before = now;
    const overheadBytes = lastingBytes() - datasetBytes();
    if (!watch.isCollectionDue({ utilization, overheadBytes })) return;
    collectInSteps().catch((error: unknown) => {
      clearInterval(timer);
      failed(error);
    });
  }, MOMENT_MS).unref();
  return () => clearInterval(timer);
}

/** Without the young generation, which heartbeats fill and which is emptied by itself. */
function lastingBytes(): number {
  const old = getHeapSpaceStatistics().filter((space) => !space.space_name.startsWith("new_"));
  const heapBytes = old.reduce((sum, space) => sum + space.space_used_size, 0);
  return heapBytes + getHeapStatistics().external_memory - untouchedBytes();
}

/** To measure is the one way to begin a collection between whose steps clients are served. */
async function collectInSteps(): Promise<void> {
  // Node.js says once that this is experimental, in a line that is no JSON and that no operator can act on.
  const emitWarning: unknown = Reflect.get(process, "emitWarning");
  Reflect.set(process, "emitWarning", () => undefined);
  let measured: Promise<unknown>;
  try {
    measured = measureMemory({ execution: "eager" } as object);
  } finally {
    Reflect.set(process, "emitWarning", emitWarning);
  }
  await measured;
}
