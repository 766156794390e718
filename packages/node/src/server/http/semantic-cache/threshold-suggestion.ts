/**
 * Which threshold the data speak for. Each stored answer was to a question of its own. As many of them as have a different one so near,
 * as many new questions would get a wrong answer.
 */
import type { AskedPlace, SimilarityCounts } from "./asked-places.ts";

export interface Suggestion {
  /** Null: none; the reason says why. */
  readonly threshold: number | null;
  readonly reason: string;
}

/** From 0.80 to 0.99. */
export const THRESHOLDS: readonly number[] = Array.from({ length: 20 }, (_, at) => (80 + at) / 100);
export const SUGGESTED_FROM = {
  /** That could be compared with an answer. */
  queries: 100,
  /** That were compared with each other. None of 100 still means that it may be 3 in 100. */
  answers: 100,
} as const;
const WRONG_SHARE_MAX = 0.02;

/** `near`: how similar the nearest other one is to stored answers. */
export function suggestion(asked: AskedPlace, near: SimilarityCounts): Suggestion {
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

function reasonFor(threshold: number, asked: AskedPlace, near: SimilarityCounts): string {
  const { hits, misses, leastThreshold } = asked;
  const wouldBe = hits.atLeast(threshold) + misses.atLeast(threshold);
  const sentences = [
    `${near.atLeast(threshold)} of ${near.total} stored entries have a different entry with a ` +
      `similarity of at least ${threshold}: about the same share of new questions would get a ` +
      "wrong response.",
    `${wouldBe} queries would have been hits by their embedding; ${hits.total} were.`,
  ];
  // What is nearer than that was answered and not stored, so that nobody knows whether it was another question.
  if (threshold >= leastThreshold) {
    sentences.push(
      `Queries with a threshold of ${leastThreshold} were served any closer entry, right or ` +
        "wrong: review some of those hits.",
    );
  }
  return sentences.join(" ");
}
