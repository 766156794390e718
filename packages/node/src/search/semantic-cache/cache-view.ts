/** The query interface of a node's semantic cache index. */
import type { DurationCounts } from "../../platform/os/duration-counts.ts";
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

export interface SemanticCacheView {
  /**
   * Resolves once all current entries are indexed; their vectors may follow later. Until then, the synchronous methods
   * may miss recent entries, or all entries just after a start. Rejects with a `SemanticCacheError` on timeout, as
   * searches do.
   */
  ready(): Promise<void>;
  /**
   * The at most `count` nearest live entries, best first. When more candidates are needed to replace expired ones,
   * those below `similarityMin` are not considered.
   */
  nearest(
    place: CacheNamespace,
    embedding: Float32Array,
    count: number,
    similarityMin?: number,
  ): Promise<readonly FoundCacheEntry[]>;
  /** All entries with at least this similarity, from an exhaustive scan, in no particular order. */
  within(
    place: CacheNamespace,
    embedding: Float32Array,
    similarityMin: number,
  ): Promise<readonly FoundCacheEntry[]>;
  /**
   * Samples entries from these namespaces and returns each one's similarity to its nearest other entry. Entries with
   * the same question or response do not count as other. `places` must be sorted largest first.
   */
  nearestOthers(places: readonly CacheNamespace[]): Promise<readonly number[]>;
  /**
   * The key of the newest entry for this question, ignoring white space and case. The newest has the greatest ID, since
   * UUIDv7 starts with the time.
   */
  toQuestion(place: CacheNamespace, question: string): string | null;
  /** Brings the entry that `toQuestion` reads into memory, if it is on disk. */
  loadQuestion?(place: CacheNamespace, question: string): Promise<void>;
  /** The key of the entry with this ID, in any namespace. */
  byId(id: string): string | null;
  /** Null for an empty namespace. */
  dimensionsOf(place: CacheNamespace): number | null;
  /** An entry of the namespace with these dimensions that is now in the keyspace; null if none is known. */
  memberOf(place: CacheNamespace, dimensions: number): NamespaceMember | null;
  /** True if the index reflects every applied change. */
  readonly isCurrent: boolean;
  /** Increases whenever an entry may have been added or removed on this node. */
  readonly changeCount: number;
  /**
   * The namespaces, largest first, counting only the entries of their most common embedding size. The iteration is
   * lazy, as there can be a million, and must be synchronous.
   */
  places(): Iterable<NamespaceFacts>;
  readonly count: number;
}

/** Figures for metrics. Reading them does not start the index. */
export interface SemanticCacheFacts {
  readonly knownCacheEntries: number;
  readonly knownNamespaces: number;
  /** Memory for lookups by ID and question. */
  readonly tableBytes: number;
  /** Memory for the vectors. */
  readonly vectorBytes: number;
  /** The number of times that the worker thread for vectors has crashed. */
  readonly vectorLosses: number;
  /** Why similarity searches are currently refused, or null. */
  readonly searchRefusal: string | null;
  /** Durations of similarity searches. */
  readonly searchDurations: DurationCounts;
}
