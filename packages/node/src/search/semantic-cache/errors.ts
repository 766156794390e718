/** Why the index cannot serve a request. Most causes are temporary. */
export type SemanticCacheErrorCode =
  /** The index is still being built. */
  | "STILL_READING"
  /** The vector thread did not reply in time. */
  | "TOO_SLOW"
  /** The vector thread keeps crashing. */
  | "NO_VECTORS"
  /** Too many searches are running. */
  | "BUSY"
  /** The node is stopping. */
  | "CLOSED";

export class SemanticCacheError extends Error {
  readonly code: SemanticCacheErrorCode;

  constructor(code: SemanticCacheErrorCode, message: string) {
    super(message);
    this.name = "SemanticCacheError";
    this.code = code;
  }
}
