/** Runs V8's garbage collector on request. */
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

type Collect = (options?: object) => void;

const SHRINKING = { type: "major", execution: "sync", flavor: "last-resort" };
let collect: Collect | null = null;

/**
 * Collects the whole heap before it returns, which takes some tens of milliseconds. With `shrinks`, V8 also compacts the heap and
 * returns its free pages to the system, which takes several times as long.
 */
export function collectGarbage({ shrinks = false }: { readonly shrinks?: boolean } = {}): void {
  if (shrinks) collector()(SHRINKING);
  else collector()();
}

/** Frees the short-lived buffers of this thread, in about a millisecond. */
export function collectYoungGarbage(): void {
  collector()({ type: "minor" });
}

const DEAD_BUFFER_BYTES_MAX: number = 16 * 1024 * 1024;
let liveBufferBytes = 0;

/**
 * For a thread with a small heap that streams data and serves no clients. V8 would let a hundred megabytes of dead buffers pile up.
 * Call it after every few megabytes.
 */
export function limitDeadBuffers(): void {
  const bytes = getHeapStatistics().external_memory;
  liveBufferBytes = Math.min(liveBufferBytes, bytes);
  if (bytes < liveBufferBytes + DEAD_BUFFER_BYTES_MAX) return;
  collectGarbage();
  // V8 frees the buffers in the background, so a later call finds the real figure.
  liveBufferBytes = bytes;
}

function collector(): Collect {
  if (collect === null) {
    // V8 offers the function only to contexts that are created after this flag is set.
    setFlagsFromString("--expose-gc");
    collect = runInNewContext("gc") as Collect;
  }
  return collect;
}
