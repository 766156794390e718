/**
 * Union, intersection and difference of sorted sets. Floating-point sums depend on their order, so scores are added
 * from the smallest source to the largest, as in Redis.
 */
import type { ByteRange } from "@ferrite/storage";
import { zeroForNaN, type CombinationRequest, type WeightedSource } from "./combination-request.ts";

/** Receives members with their scores, in no particular order. */
export type Take = (member: ByteRange, score: number) => void;
/** May pass a member once per source. The receiver aggregates its scores in that order. */
export type Combine = (request: CombinationRequest, take: Take) => void;

export function unite({ sources, ignoresScores }: CombinationRequest, take: Take): void {
  for (const { source, weight } of bySize(sources)) {
    while (source.next())
      take(source.member, ignoresScores ? weight : zeroForNaN(source.score * weight));
  }
}

export function intersect(request: CombinationRequest, take: Take): void {
  const { sources, aggregate, ignoresScores, limit } = request;
  const [{ source: smallest, weight }, ...others] = bySize(sources);
  let left = limit > 0 ? limit : Infinity;
  while (left > 0 && smallest.next()) {
    let score = ignoresScores ? weight : zeroForNaN(smallest.score * weight);
    const isCommon = others.every((other) => {
      const there = other.source.scoreOfThat(smallest);
      if (Number.isNaN(there)) return false;
      score = aggregate(score, ignoresScores ? other.weight : there * other.weight);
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
