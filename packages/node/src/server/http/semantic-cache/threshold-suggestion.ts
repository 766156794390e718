/**
 * Suggests a similarity threshold. Each stored entry answers a distinct question. So the share of entries with another
 * entry within a threshold estimates the share of new questions that would get a wrong response.
 */
import type { NamespaceStats, SimilarityCounts } from "./queried-namespaces.ts";

export interface Suggestion {
  /** Null if there is no suggestion; `reason` says why. */
  readonly threshold: number | null;
  readonly reason: string;
}

/** From 0.80 to 0.99. */
export const THRESHOLDS: readonly number[] = Array.from({ length: 20 }, (_, at) => (80 + at) / 100);
export const SUGGESTED_FROM = {
  /** Minimum number of queries with a known similarity. */
  queries: 100,
  /** Minimum number of compared entries. Even 0 of 100 is compatible with a true rate of 3%. */
  answers: 100,
} as const;
const WRONG_SHARE_MAX = 0.02;

/** `near` holds each sampled entry's similarity to its nearest other entry. */
export function suggestion(asked: NamespaceStats, near: SimilarityCounts): Suggestion {
  const queries = asked.hits.atLeast(0) + asked.misses.atLeast(0);
  if (queries < SUGGESTED_FROM.queries || near.total < SUGGESTED_FROM.answers) {
    const known = `${queries} queries since startup and ${near.total} stored entries could be compared`;
    const wanted = `at least ${SUGGESTED_FROM.queries} queries and ${SUGGESTED_FROM.answers} entries`;
    return { threshold: null, reason: `There is too little data: ${known}, ${wanted} are needed.` };
  }
  const threshold = THRESHOLDS.find((at) => near.atLeast(at) <= near.total * WRONG_SHARE_MAX);
  if (threshold === undefined) {
    const at = THRESHOLDS.at(-1)!;
    const crowded =
      `${near.atLeast(at)} of ${near.total} stored entries have a different entry with a ` +
      `similarity of at least ${at}`;
    return { threshold: null, reason: `${crowded}: these embeddings cannot distinguish them.` };
  }
  return { threshold, reason: reasonFor(threshold, asked, near) };
}

function reasonFor(threshold: number, asked: NamespaceStats, near: SimilarityCounts): string {
  const { hits, misses, leastThreshold } = asked;
  const wouldBe = hits.atLeast(threshold) + misses.atLeast(threshold);
  const sentences = [
    `${near.atLeast(threshold)} of ${near.total} stored entries have a different entry with a ` +
      `similarity of at least ${threshold}: about the same share of new questions would get a ` +
      "wrong response.",
    `${wouldBe} queries would have been hits by their embedding; ${hits.total} were.`,
  ];
  // Queries above the threshold in use were hits and were not stored, so the sample cannot show whether they were
  // distinct questions.
  if (threshold >= leastThreshold) {
    sentences.push(
      `Queries with a threshold of ${leastThreshold} were served any closer entry, right or ` +
        "wrong: review some of those hits.",
    );
  }
  return sentences.join(" ");
}
