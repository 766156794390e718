/**
 * What sorted sets have together, in common, and what only the first one has. Scores are added up in the order in which Redis
 * does it, from the smallest source to the largest, because sums of doubles depend on it.
 */
import type { ByteRange } from "@ferrite/storage";
import type { CombinationRequest, WeightedSource } from "./combination-request.ts";
import { zeroForNaN } from "./combination-request.ts";

/** Gets a member and its score, in no certain order. */
export type Take = (member: ByteRange, score: number) => void;
/** A member may come once for each source: its scores are then to be aggregated as they come. */
export type Combine = (request: CombinationRequest, take: Take) => void;

export function unite({ sources }: CombinationRequest, take: Take): void {
  for (const { source, weight } of bySize(sources)) {
    while (source.next()) take(source.member, zeroForNaN(source.score * weight));
  }
}

export function intersect({ sources, aggregate, limit }: CombinationRequest, take: Take): void {
  const [{ source: smallest, weight }, ...others] = bySize(sources);
  let left = limit > 0 ? limit : Infinity;
  while (left > 0 && smallest.next()) {
    let score = zeroForNaN(smallest.score * weight);
    const isCommon = others.every((other) => {
      const there = other.source.scoreOfThat(smallest);
      if (Number.isNaN(there)) return false;
      score = aggregate(score, there * other.weight);
      return true;
    });
    if (!isCommon) continue;
    take(smallest.member, score);
    left -= 1;
  }
}

export function subtract({ sources }: CombinationRequest, take: Take): void {
  const [{ source: first }, ...others] = sources;
  while (first.next()) {
    const isAlone = others.every(({ source }) => Number.isNaN(source.scoreOfThat(first)));
    if (isAlone) take(first.member, first.score);
  }
}

function bySize(sources: readonly WeightedSource[]): readonly WeightedSource[] {
  return sources.toSorted((left, right) => left.source.length - right.source.length);
}
