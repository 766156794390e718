/** Finds the elements of the open set that are nearest to a vector: among all, or among some that somebody else has picked. */
import type { VectorSets } from "@ferrite/storage";
import { BestElements } from "./best-elements.ts";
import type { AttributeFilter } from "./filter.ts";
import type { VectorDistance } from "./vector-distance.ts";

export interface Wanted {
  readonly count: number;
  /** What is farther away is not found. */
  readonly distanceMax: number;
  /** Elements without an attribute, or with one that does not match, are passed over. */
  readonly filter: AttributeFilter | null;
}

/** Looks at every element. */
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

/** Looks at the elements with these ids, as far as they are still there. */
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

/** Of the element on which the set stands. */
export function matchesFilter(sets: VectorSets, filter: AttributeFilter | null): boolean {
  if (filter === null) return true;
  const { buffer, attributeStart, attributeEnd } = sets;
  return attributeStart < attributeEnd && filter.matches(buffer, attributeStart, attributeEnd);
}
