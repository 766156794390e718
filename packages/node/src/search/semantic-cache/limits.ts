/** Limits of the semantic cache index. */
export type SemanticCacheLimits = Readonly<typeof DEFAULT_SEMANTIC_CACHE_LIMITS>;

export const DEFAULT_SEMANTIC_CACHE_LIMITS = {
  /** Time per event loop tick for reading or comparing entries. */
  sliceMs: 1,
  /** Entries that one node indexes; further entries are stored but not found. Also limits the queue of changed keys. */
  answersMax: 2 ** 23,
  /** Maximum number of spaces (pairs of namespace and dimensions). */
  spacesMax: 2 ** 20,
  /** Longer questions match only by similarity. */
  questionBytesMax: 64 * 1024,
  /** Entries checked for one question, newest first. An entry behind this many expired ones matches only by similarity. */
  sameQuestionsMax: 256,
  searchesMax: 1024,
  /**
   * The most candidates that a query rescores when their quantized vectors are too alike to rank. Beyond this, it may
   * miss the nearest.
   */
  rivalsMax: 1024,
  /** How long a search waits for indexing and for the thread. `within` may take longer while it makes progress. */
  searchMsMax: 10_000,
  /** Sample size and time limit of `nearestOthers`, which returns a partial result on timeout. */
  comparedMax: 200,
  comparingMsMax: 5000,
  // About 0.1 ms per search: 4,096 entries of 384 dimensions, or 1,024 of 1,536.
  nearNumbersMax: 1536 * 1024,
  sentBytesMax: 8 * 1024 * 1024,
  restartDelayMs: 100,
  restartDelayMsMax: 600_000,
};
