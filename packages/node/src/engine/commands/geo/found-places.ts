/** Looks for places in a sorted set. */
import type { ByteRange, EntryRef, KeyspaceApi } from "@ferrite/storage";
import { addEffort } from "../effort.ts";
import { partialSort } from "../algorithms/partial-sort.ts";
import { firstScoreIn, positionOf } from "./cells.ts";
import { searchCells } from "./search-cells.ts";
import type { SearchRequest } from "./search-request.ts";
import { distanceWithin, type SearchShape } from "./search-shape.ts";

/** Where its member lies in the keyspace, until that changes. There may be millions: it holds no other object of its own. */
export interface FoundPlace extends ByteRange {
  readonly score: number;
  readonly distanceMeters: number;
}

/** To find out how far a place is, and to sort it in. */
const PLACE_STEPS = 48;

/** Those that are asked for, in the order of the request. */
export function findPlaces(
  keyspace: KeyspaceApi,
  ref: EntryRef,
  shape: SearchShape,
  { count, order, takesAny }: SearchRequest,
): readonly FoundPlace[] {
  const found = placesWithin(keyspace, ref, shape, takesAny ? count : Infinity);
  const wanted = count === 0 ? found.length : Math.min(count, found.length);
  // A count without an order means the nearest, unless any will do.
  if (order !== "none" || (count > 0 && !takesAny)) {
    const sign = order === "farthest" ? -1 : 1;
    const compare = (left: FoundPlace, right: FoundPlace): number =>
      sign * (left.distanceMeters - right.distanceMeters);
    if (wanted === found.length) found.sort(compare);
    else partialSort(found, compare, { from: 0, to: wanted });
  }
  return found.slice(0, wanted);
}

function placesWithin(
  { sortedSets }: KeyspaceApi,
  ref: EntryRef,
  shape: SearchShape,
  enough: number,
): FoundPlace[] {
  const found: FoundPlace[] = [];
  for (const cell of searchCells(shape)) {
    const from = sortedSets.rankOfScore(ref, firstScoreIn(cell), false);
    const to = sortedSets.rankOfScore(ref, firstScoreIn(cell, 1), false);
    if (to <= from) continue;
    const walk = sortedSets.walk(ref, from, to - from, false);
    while (walk.next()) {
      addEffort(PLACE_STEPS);
      const { buffer, start, end, score } = walk;
      const distanceMeters = distanceWithin(shape, positionOf(score));
      if (Number.isNaN(distanceMeters)) continue;
      found.push({ buffer, start, end, score, distanceMeters });
      if (found.length >= enough) return found;
    }
  }
  return found;
}
