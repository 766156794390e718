/** The results of queries to a node's semantic cache index. */
import type { CacheNamespace } from "./cache-namespace.ts";

/** Statistics and reports consider this many of the largest namespaces. */
export const SCANNED_NAMESPACES_MAX = 10_000;

export interface FoundCacheEntry {
  readonly key: string;
  readonly id: string;
  /** Cosine of the embeddings in full precision, from -1 to 1. */
  readonly similarity: number;
}

export interface NamespaceMember {
  readonly key: string;
  /** False if the entry has expired but has not been removed yet. */
  readonly isLiving: boolean;
}

export interface NamespaceFacts {
  readonly place: CacheNamespace;
  readonly count: number;
  /** The dimensions of most of the entries. */
  readonly dimensions: number;
}
