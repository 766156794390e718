import type { ThreadLimits } from "../worker/limits.ts";

/** Every limit of the index of elements. */
export interface ElementIndexLimits extends ThreadLimits {
  /** One turn of the event loop gives so much time to reading elements, and as much to searches; the rest waits for the next. */
  readonly sliceMs: number;
  /** What a search may take that is answered at once, in nanoseconds, about. More is done in slices, or by the index. */
  readonly costAtOnceMax: number;
  /** Sets that have an index at a time. Others are looked through. A graph takes 10 GB of addresses, and a process has some 13,000 times that. */
  readonly setsMax: number;
  /** A set keeps its index for so long when its key is gone: another key may have it, which is known when that is searched. */
  readonly missingMsMax: number;
  /** And for so long when nobody searches it. */
  readonly idleMsMax: number;
}

export const DEFAULT_ELEMENT_INDEX_LIMITS: ElementIndexLimits = {
  sliceMs: 1,
  costAtOnceMax: 2 ** 20,
  setsMax: 4096,
  missingMsMax: 10_000,
  idleMsMax: 3_600_000,
  // Small sets are looked through by the command itself.
  nearNumbersMax: 0,
  sentBytesMax: 1024 * 1024,
  restartDelayMs: 100,
  restartDelayMsMax: 60_000,
};
