/** This node's semantic cache counters since its start. */
import type { CacheEntry } from "../../../search/semantic-cache/entry-record.ts";
import { DurationCounts } from "../../../platform/os/duration-counts.ts";

export class SemanticCacheCounts {
  hits = 0;
  misses = 0;
  /** Hits by question text. */
  exactHits = 0;
  inserts = 0;
  deletions = 0;
  /** Entries deleted by similarity. */
  invalidations = 0;
  /** Model usage saved by hits, from the figures given at insert. */
  savedTokens = 0;
  savedMilliseconds = 0;
  readonly queryDurations: DurationCounts = new DurationCounts();
  readonly insertDurations: DurationCounts = new DurationCounts();

  found(hit: { readonly isExact: boolean; readonly answer: CacheEntry } | null): void {
    if (hit === null) {
      this.misses++;
      return;
    }
    this.hits++;
    if (hit.isExact) this.exactHits++;
    this.savedTokens += hit.answer.tokens;
    this.savedMilliseconds += hit.answer.milliseconds;
  }
}
