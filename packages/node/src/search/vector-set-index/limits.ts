/** Limits of the vector set index. */
export type ElementIndexLimits = Readonly<typeof DEFAULT_ELEMENT_INDEX_LIMITS>;

export const DEFAULT_ELEMENT_INDEX_LIMITS = {
  /** Time per event loop tick for reading elements, and the same again for searches. */
  sliceMs: 1,
  /** Estimated nanoseconds up to which a search runs synchronously. Larger ones use time slices or the index. */
  costAtOnceMax: 2 ** 20,
  /**
   * Sets indexed at a time; others are scanned. The graph of each set reserves 10 GB of virtual address space, so a
   * process can hold about 13,000 graphs.
   */
  setsMax: 4096,
  /** How long a set keeps its index after its key is gone. It may have been renamed, which the next search reveals. */
  missingMsMax: 10_000,
  /** How long a set keeps its index without being searched. */
  idleMsMax: 3_600_000,
  // No vectors are kept on the main thread, because VSIM itself scans small sets.
  nearNumbersMax: 0,
  sentBytesMax: 1024 * 1024,
  restartDelayMs: 100,
  restartDelayMsMax: 60_000,
};
