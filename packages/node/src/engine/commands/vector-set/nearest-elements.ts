/** Finds the elements of the open set that are nearest to a vector, among all elements or among given candidates. */
import type { VectorSets } from "@ferrite/storage";
import { BestElements } from "./best-elements.ts";
import type { AttributeFilter } from "./filter.ts";
import type { VectorDistance } from "./vector-distance.ts";

export interface Wanted {
  readonly count: number;
  /** More distant elements are excluded. */
  readonly distanceMax: number;
  /** Excludes elements whose attribute is missing or does not match. */
  readonly filter: AttributeFilter | null;
}

export function nearestOfAll(
  sets: VectorSets,
  distance: VectorDistance,
  wanted: Wanted,
): BestElements {
  const best = new BestElements(Math.min(wanted.count, sets.count));
  sets.begin();
  while (sets.next()) offer(sets, distance, wanted, best);
  return best.sort();
}

/** Considers only the given IDs, and skips those that were deleted. */
export function nearestOf(
  sets: VectorSets,
  ids: Iterable<number>,
  distance: VectorDistance,
  wanted: Wanted,
): BestElements {
  const best = new BestElements(Math.min(wanted.count, sets.count));
  for (const id of ids) if (sets.toId(id)) offer(sets, distance, wanted, best);
  return best.sort();
}

function offer(
  sets: VectorSets,
  distance: VectorDistance,
  { distanceMax, filter }: Wanted,
  best: BestElements,
): void {
  if (!matchesFilter(sets, filter)) return;
  const found = distance.measure();
  if (found <= distanceMax) best.offer(found, sets.id);
}

/** Tests the set's current element. */
export function matchesFilter(sets: VectorSets, filter: AttributeFilter | null): boolean {
  if (filter === null) return true;
  const { buffer, attributeStart, attributeEnd } = sets;
  return attributeStart < attributeEnd && filter.matches(buffer, attributeStart, attributeEnd);
}
