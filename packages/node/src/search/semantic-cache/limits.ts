import type { ThreadLimits } from "../worker/limits.ts";
/** Limits of the semantic cache index. */
export interface SemanticCacheLimits extends ThreadLimits {
  /** Time per event loop tick for reading or comparing entries. */
  readonly sliceMs: number;
  /** Entries that one node indexes; further entries are stored but not found. Also limits the queue of changed keys. */
  readonly answersMax: number;
  /** Maximum number of spaces (pairs of namespace and dimensions). */
  readonly spacesMax: number;
  /** Longer questions match only by similarity. */
  readonly questionBytesMax: number;
  /** Entries checked for one question, newest first. An entry behind this many expired ones matches only by similarity. */
  readonly sameQuestionsMax: number;
  readonly searchesMax: number;
  /**
   * The most candidates that a query rescores when their quantized vectors are too alike to rank. Beyond this, it may
   * miss the nearest.
   */
  readonly rivalsMax: number;
  /** How long a search waits for indexing and for the thread. `within` may take longer while it makes progress. */
  readonly searchMsMax: number;
  /** Sample size and time limit of `nearestOthers`, which returns a partial result on timeout. */
  readonly comparedMax: number;
  readonly comparingMsMax: number;
}

export const DEFAULT_SEMANTIC_CACHE_LIMITS: SemanticCacheLimits = {
  sliceMs: 1,
  answersMax: 2 ** 23,
  spacesMax: 2 ** 20,
  // About 0.1 ms per search: 4,096 entries of 384 dimensions, or 1,024 of 1,536.
  nearNumbersMax: 1536 * 1024,
  sentBytesMax: 8 * 1024 * 1024,
  questionBytesMax: 64 * 1024,
  sameQuestionsMax: 256,
  searchesMax: 1024,
  rivalsMax: 1024,
  searchMsMax: 10_000,
  comparedMax: 200,
  comparingMsMax: 5000,
  restartDelayMs: 100,
  restartDelayMsMax: 600_000,
};
