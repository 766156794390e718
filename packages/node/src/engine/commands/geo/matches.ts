/** Finds the members of a sorted set that lie inside a search shape. */
import type { ByteRange, EntryRef, KeyspaceApi, RankRange } from "@ferrite/storage";
import { addEffort, EFFORT_NS } from "../effort.ts";
import { partialSort } from "../algorithms/partial-sort.ts";
import { firstScoreIn, positionOf } from "./cells.ts";
import { searchCells } from "./search-cells.ts";
import type { SearchRequest } from "./search-request.ts";
import { distanceWithin, type SearchShape } from "./search-shape.ts";
import type { KeyContext } from "../command.ts";

/**
 * The range points into the keyspace and is valid until that changes. There may be millions of matches, so none owns
 * another object.
 */
export interface GeoMatch extends ByteRange {
  readonly score: number;
  readonly distanceMeters: number;
}

/** The effort of computing a member's distance and sorting it. */
const CANDIDATE_STEPS = 48;

/** Returns the matches, sorted and limited as requested. */
export function findGeoMatches(
  context: KeyContext,
  ref: EntryRef,
  shape: SearchShape,
  ranges: readonly RankRange[],
  { count, order, takesAny }: SearchRequest,
): readonly GeoMatch[] {
  const found = matchesWithin(context, ref, shape, ranges, takesAny ? count : Infinity);
  const wanted = count === 0 ? found.length : Math.min(count, found.length);
  // COUNT without an order means the nearest members, unless ANY is given.
  if (order !== "none" || (count > 0 && !takesAny)) {
    const sign = order === "farthest" ? -1 : 1;
    const compare = (left: GeoMatch, right: GeoMatch): number =>
      sign * (left.distanceMeters - right.distanceMeters);
    if (wanted === found.length) found.sort(compare);
    else partialSort(found, compare, { from: 0, to: wanted });
  }
  return found.slice(0, wanted);
}

/** Returns the rank ranges of the members in the searched cells. */
export function candidateRanges(
  { sortedSets }: KeyspaceApi,
  ref: EntryRef,
  shape: SearchShape,
): readonly RankRange[] {
  return searchCells(shape)
    .map((cell) => ({
      from: sortedSets.rankOfScore(ref, firstScoreIn(cell), false),
      to: sortedSets.rankOfScore(ref, firstScoreIn(cell, 1), false),
    }))
    .filter(({ from, to }) => to > from);
}

function matchesWithin(
  { keyspace, budget }: KeyContext,
  ref: EntryRef,
  shape: SearchShape,
  ranges: readonly RankRange[],
  enough: number,
): GeoMatch[] {
  const found: GeoMatch[] = [];
  for (const { from, to } of ranges) {
    const walk = keyspace.sortedSets.walk(ref, from, to - from, false);
    while (walk.next()) {
      addEffort(CANDIDATE_STEPS);
      const { buffer, start, end, score } = walk;
      const distanceMeters = distanceWithin(shape, positionOf(score));
      if (Number.isNaN(distanceMeters)) {
        if (enough < Infinity) budget?.require(CANDIDATE_STEPS * EFFORT_NS, 0);
        continue;
      }
      found.push({ buffer, start, end, score, distanceMeters });
      if (found.length >= enough) return found;
    }
  }
  return found;
}
