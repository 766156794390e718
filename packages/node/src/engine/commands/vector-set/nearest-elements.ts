/** Finds the elements of the open set that are nearest to a vector, among all elements or among given candidates. */
import { Quantization, type VectorSets } from "@ferrite/storage";
import { BestElements } from "./best-elements.ts";
import type { AttributeFilter } from "./filter.ts";
import type { VectorDistance } from "./vector-distance.ts";
import type { KeyContext } from "../command.ts";
import type { ElementQuery } from "../views/element-search-view.ts";
import { COST_MAX, scanCost } from "./scan-cost.ts";
import type { SearchOptions } from "./search-options.ts";

/** Among 100,000 elements, this finds the same nearest ten as a full scan. Redis's default of 100 misses one in 150. */
const EXPLORED_DEFAULT = 400;
const TOO_LARGE =
  "ERR this vector set is too large to be searched inside of a transaction or a script";

/** The set at argument 1 must be open. "none" means that an error was sent or that the reply is deferred. */
export function pickCandidates(
  context: KeyContext,
  {
    count,
    explored,
    filter,
    isExact,
  }: Pick<SearchOptions, "count" | "explored" | "filter" | "isExact">,
  { vector, distance }: { readonly vector: Float32Array; readonly distance: VectorDistance },
): Iterable<number> | "all" | "none" {
  const { argv, elements, keyspace, reply } = context;
  const { vectorSets } = keyspace;
  const cost = scanCost(vectorSets, filter !== null);
  const question = (): ElementQuery => ({
    key: Buffer.from(argv.bytes(1)),
    // Binary elements are scored against the query's sign bits, whose neighbours often differ from those of its exact
    // values.
    vector:
      vectorSets.quantization === Quantization.Bit
        ? vector.map((number) => (number > 0 ? 1 : -1))
        : vector.slice(),
    count: Math.min(count, vectorSets.count),
    explored: explored === 0 ? EXPLORED_DEFAULT : explored,
    isExact,
    renew: () => distance.renew(),
    matches: () => matchesFilter(vectorSets, filter),
    distance: () => distance.measure(),
  });
  const picked = elements?.candidates(vectorSets, cost, question) ?? "all";
  if (picked === "later") return "none";
  if (picked === "all") context.budget?.check(cost);
  if (picked !== "all" || context.budget !== undefined || cost <= COST_MAX) return picked;
  reply.error(TOO_LARGE);
  return "none";
}

interface Wanted {
  readonly count: number;
  /** More distant elements are excluded. */
  readonly distanceMax: number;
  /** Excludes elements whose attribute is missing or does not match. */
  readonly filter: AttributeFilter | null;
}

/** Considers all elements, or only the given IDs, of which it skips those that were deleted. */
export function nearestOf(
  sets: VectorSets,
  ids: Iterable<number> | "all",
  distance: VectorDistance,
  wanted: Wanted,
): BestElements {
  const best = new BestElements(Math.min(wanted.count, sets.count));
  if (ids === "all") {
    sets.begin();
    while (sets.next()) offer(sets, distance, wanted, best);
  } else {
    for (const id of ids) if (sets.toId(id)) offer(sets, distance, wanted, best);
  }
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
function matchesFilter(sets: VectorSets, filter: AttributeFilter | null): boolean {
  if (filter === null) return true;
  const { buffer, attributeStart, attributeEnd } = sets;
  return attributeStart < attributeEnd && filter.matches(buffer, attributeStart, attributeEnd);
}
