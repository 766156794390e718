/**
 * Finds the nearest vectors among the documents that match a filter. Few matches are all compared. Otherwise the vector
 * thread (a worker with an approximate graph index) returns candidates, which are filtered and compared in full
 * precision. If the result must be exact, the thread is then asked for every vector that could be nearer than the
 * farthest result so far.
 */
import type { NearestQuery } from "../../engine/search/query.ts";
import { leadsClearly } from "../vectors/rough-order.ts";
import { BestMatches, type Match } from "./best-matches.ts";
import type { FilterPlan } from "./filter-plan.ts";
import { kept, seek } from "./id-sets.ts";
import type { SearchScope } from "./search-scope.ts";

/** The graph search keeps at least this many candidates, as VSIM does. A lower EF_RUNTIME would only lose recall. */
const EXPLORED_MIN = 400;
/** Beyond this many candidates, comparing all matches is faster. */
const EXPLORED_MAX = 10_000;
const EXPLORED_GROWTH = 8;
/** The thread's order is approximate, so twice the wanted number and this many more are compared at least. */
const SPARE_CANDIDATES = 16;

/** Sorted by distance, which is each match's value. */
export function nearestDocuments(
  scope: SearchScope,
  filter: FilterPlan,
  query: NearestQuery,
): readonly Match[] {
  if (query.count === 0) return [];
  const found = scope.mayAsk(query, filter.estimate) ? fromThread(scope, filter, query) : null;
  if (found !== null) return found;
  const best = new BestMatches(scope, query.count);
  for (const id of filter.run().ids) {
    const distance = scope.distance(id, query);
    if (distance !== null) best.offer(id, distance);
  }
  return best.sorted();
}

/** Returns the candidates that match the filter. The thread may name documents that were deleted meanwhile. */
function matching(
  scope: SearchScope,
  filter: FilterPlan,
  ...lists: readonly ArrayLike<number>[]
): Uint32Array {
  return filter.run(kept(scope.idsIn(lists), (id) => scope.contents.isInUse(id))).ids;
}

/** Returns null if all matches have to be compared. */
function fromThread(
  scope: SearchScope,
  filter: FilterPlan,
  query: NearestQuery,
): readonly Match[] | null {
  const near = fromGraph(scope, filter, query);
  const vectors = scope.contents.vectors.get(query.field)!;
  // An approximate result depends on all vectors of the graph, including those that the user may not read.
  const mayApproximate = vectors.field.algorithm === "HNSW" && !scope.access.isRestricted;
  if (near === null || (mayApproximate && vectors.isOrderedByAngle)) return near;
  const bound = near.at(-1)!.value as number;
  const rivals = scope.askWithin("rivals", query, bound);
  if (rivals === null) return null;
  const best = new BestMatches(scope, query.count);
  const nearIds = near.map(({ id }) => id);
  for (const id of matching(scope, filter, rivals, nearIds)) {
    const distance = scope.distance(id, query);
    if (distance !== null && distance <= bound) best.offer(id, distance);
  }
  return best.sorted();
}

function fromGraph(
  scope: SearchScope,
  filter: FilterPlan,
  query: NearestQuery,
): readonly Match[] | null {
  const { field, size } = scope.contents.vectors.get(query.field)!;
  const wanted = 2 * query.count + SPARE_CANDIDATES;
  const needed = (2 * wanted * size) / filter.estimate;
  const given = query.explored || (field.tuning["ef_runtime"] ?? 0);
  // Rounded up to fixed steps: the thread's reply is cached under this number, and the search must find it when it runs
  // again, even if the index has changed a little.
  let explored = EXPLORED_MIN;
  while (explored < Math.max(needed, given) && explored <= EXPLORED_MAX) explored *= 2;
  for (; explored <= EXPLORED_MAX; explored *= EXPLORED_GROWTH) {
    const vector = Float32Array.from(query.vector);
    const question = { kind: "nearest", query: vector, count: explored } as const;
    const { candidates } = scope.ask(`nearest ${explored}`, query, question);
    if (candidates === null) return null;
    const best = new BestMatches(scope, query.count);
    const passed = matching(scope, filter, candidates.found, candidates.others);
    const offer = (id: number): number | null => {
      const distance = passed[seek(passed, id)] === id ? scope.distance(id, query) : null;
      if (distance !== null) best.offer(id, distance);
      return distance;
    };
    const scores: number[] = [];
    let enough = wanted;
    for (const id of candidates.found) {
      const distance = offer(id);
      if (distance === null || scores.push(1 - distance) < enough) continue;
      if (leadsClearly(1 - (best.sorted().at(-1)!.value as number), scores)) break;
      enough *= 2;
    }
    if (scores.length < wanted) continue;
    for (const id of candidates.others) offer(id);
    return best.sorted();
  }
  return null;
}
