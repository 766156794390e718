import { DOCUMENT_LIMITS, type DocumentLimits } from "../commands/document-reader.ts";
import type { ThreadLimits } from "../worker/limits.ts";

/** Limits of FT indexes. */
export interface DocumentIndexLimits extends ThreadLimits, DocumentLimits {
  /** Time per event loop tick that an index may spend reading documents. */
  readonly sliceMs: number;
  /** With more changed keys than this waiting, an index is rebuilt instead. */
  readonly waitingKeysMax: number;
  /** A search reads up to this many changed keys itself, and waits if there are more. */
  readonly inlineKeysMax: number;
  /**
   * Like `inlineKeysMax`, for a search that has already waited or cannot wait. For a new index, all keys of the
   * database count.
   */
  readonly inlineBuildKeysMax: number;
  /** A search waits this long for an index that is being built. */
  readonly waitMsMax: number;
  /** Vectors times dimensions, up to which a search compares every matching vector instead of asking the thread. */
  readonly scannedNumbersMax: number;
  /** Indexes may take this much memory together even on a node that is above its memory limit. */
  readonly guaranteedBytes: number;
  /** An index that did not fit into memory is built again by a search that comes at least this much later. */
  readonly rebuildDelayMs: number;
}

export const DEFAULT_DOCUMENT_INDEX_LIMITS: DocumentIndexLimits = {
  sliceMs: 2,
  waitingKeysMax: 2 ** 22,
  inlineKeysMax: 256,
  inlineBuildKeysMax: 10_000,
  waitMsMax: 10_000,
  ...DOCUMENT_LIMITS,
  // 2,730 vectors of 384 dimensions, which take about as long as a search of the graph.
  scannedNumbersMax: 2 ** 20,
  guaranteedBytes: 16 * 1024 * 1024,
  rebuildDelayMs: 60_000,
  // No vectors are kept on the main thread, because the search itself scans small fields.
  nearNumbersMax: 0,
  sentBytesMax: 8 * 1024 * 1024,
  restartDelayMs: 100,
  restartDelayMsMax: 60_000,
};
