/**
 * Per-namespace histograms of how near queries came to stored entries since the node started. Nothing else of a query
 * is kept.
 */
import { LRUCache } from "lru-cache";
import {
  namespacePrefix,
  type CacheNamespace,
} from "../../../search/semantic-cache/cache-namespace.ts";
import { HTTP_LIMITS } from "../limits.ts";

const STEPS = 100;
/** Compensates for rounding: 0.29 * 100 is 28.999999999999996. */
const ROUNDING = 1e-6;

/** A histogram of similarities in steps of 0.01. */
export class SimilarityCounts {
  /** Includes unknown similarities. */
  total = 0;
  readonly #counts = new Float64Array(STEPS + 1);

  /** Pass null for an unknown similarity. */
  add(similarity: number | null): void {
    this.total++;
    if (similarity !== null) this.#counts[stepOf(Math.max(similarity, 0))]++;
  }

  addAll(other: SimilarityCounts): void {
    this.total += other.total;
    for (const [step, count] of other.#counts.entries()) this.#counts[step] += count;
  }

  /** The number of known similarities at or above this one. */
  atLeast(similarity: number): number {
    return this.#counts.subarray(stepOf(similarity)).reduce((sum, count) => sum + count, 0);
  }

  /** The non-empty buckets, each with its lower bound. */
  list(): readonly { from: number; count: number }[] {
    const all = Array.from(this.#counts, (count, step) => ({ from: step / STEPS, count }));
    return all.filter(({ count }) => count > 0);
  }
}

function stepOf(similarity: number): number {
  return Math.floor(similarity * STEPS + ROUNDING);
}

/** The outcome of a query in one namespace. */
export interface Nearness {
  readonly outcome: "hit" | "miss" | "sameText";
  /** Similarity to the returned entry, or else to the nearest. Null if none is comparable. */
  readonly similarity: number | null;
}

export class NamespaceStats {
  readonly place: CacheNamespace;
  /** Hits by embedding. */
  readonly hits: SimilarityCounts = new SimilarityCounts();
  readonly misses: SimilarityCounts = new SimilarityCounts();
  /** Hits by text, counted by the similarity of their embeddings. */
  readonly sameText: SimilarityCounts = new SimilarityCounts();
  /** The lowest threshold of any query. */
  leastThreshold = 1;

  constructor(place: CacheNamespace) {
    this.place = place;
  }

  get queries(): number {
    return this.hits.total + this.misses.total + this.sameText.total;
  }
}

export class QueriedNamespaces {
  /** By key prefix. */
  readonly #places = new LRUCache<string, NamespaceStats>({
    max: HTTP_LIMITS.queriedNamespacesMax,
  });

  add(place: CacheNamespace, threshold: number, { outcome, similarity }: Nearness): void {
    const prefix = namespacePrefix(place);
    const asked = this.#places.get(prefix) ?? new NamespaceStats(place);
    this.#places.set(prefix, asked);
    const counts = { hit: asked.hits, miss: asked.misses, sameText: asked.sameText }[outcome];
    counts.add(similarity);
    asked.leastThreshold = Math.min(asked.leastThreshold, threshold);
  }

  of(place: CacheNamespace): NamespaceStats {
    return this.#places.peek(namespacePrefix(place)) ?? new NamespaceStats(place);
  }

  all(): readonly NamespaceStats[] {
    return [...this.#places.values()].toReversed();
  }
}
