import { CodedError } from "../../platform/os/coded-error.ts";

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

export class SemanticCacheError extends CodedError<SemanticCacheErrorCode> {
  override readonly name: string = "SemanticCacheError";
}
