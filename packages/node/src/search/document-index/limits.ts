import { DOCUMENT_LIMITS } from "../commands/document-reader.ts";

/** Limits of FT indexes. */
export type DocumentIndexLimits = Readonly<typeof DEFAULT_DOCUMENT_INDEX_LIMITS>;

export const DEFAULT_DOCUMENT_INDEX_LIMITS = {
  /** Time per event loop tick that an index may spend reading documents. */
  sliceMs: 2,
  /** With more changed keys than this waiting, an index is rebuilt instead. */
  waitingKeysMax: 2 ** 22,
  /** A search reads up to this many changed keys itself, and waits if there are more. */
  inlineKeysMax: 256,
  /**
   * Like `inlineKeysMax`, for a search that has already waited or cannot wait. For a new index, all keys of the
   * database count.
   */
  inlineBuildKeysMax: 10_000,
  /** A search waits this long for an index that is being built. */
  waitMsMax: 10_000,
  ...DOCUMENT_LIMITS,
  /** Vectors times dimensions, up to which a search compares every matching vector instead of asking the thread. */
  // 2,730 vectors of 384 dimensions, which take about as long as a search of the graph.
  scannedNumbersMax: 2 ** 20,
  /** Indexes may take this much memory together even on a node that is above its memory limit. */
  guaranteedBytes: 16 * 1024 * 1024,
  /** An index that did not fit into memory is built again by a search that comes at least this much later. */
  rebuildDelayMs: 60_000,
  // No vectors are kept on the main thread, because the search itself scans small fields.
  nearNumbersMax: 0,
  sentBytesMax: 8 * 1024 * 1024,
  restartDelayMs: 100,
  restartDelayMsMax: 60_000,
};
