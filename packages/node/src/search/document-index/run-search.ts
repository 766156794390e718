/** Runs one search against an index that is up to date: filter, nearest vectors, sort order and page. */
import type { SearchResult } from "../../engine/commands/views/document-search-view.ts";
import type { SearchRequest, VectorQuery } from "../../engine/search/query.ts";
import { foldCase } from "../../engine/search/terms.ts";
import { BestMatches, type Match } from "./best-matches.ts";
import { FilterPlan } from "./filter-plan.ts";
import { nearestDocuments } from "./nearest-documents.ts";
import type { SearchScope } from "./search-scope.ts";

export function runSearch(scope: SearchScope, request: SearchRequest): SearchResult {
  const { nearest, order, offset, limit } = request;
  const filter = new FilterPlan(scope, request.filter);

  /** A range gives a distance only to the documents within it. */
  const distancesOf = (id: number): Map<string, number> => {
    const distances = new Map<string, number>();
    const add = (query: VectorQuery, radius: number): void => {
      const distance = query.distanceName === null ? null : scope.distance(id, query);
      if (distance !== null && distance <= radius) distances.set(query.distanceName!, distance);
    };
    for (const range of filter.ranges) add(range, range.radius);
    if (nearest !== null) add(nearest, Infinity);
    return distances;
  };
  const valueOf = (id: number, distance: Match["value"]): Match["value"] => {
    if (order === null) return distance;
    if (typeof order.by === "number") return sortValue(scope, id, order.by);
    return distancesOf(id).get(order.by) ?? null;
  };

  const page = new BestMatches(scope, offset + limit, order?.isDescending);
  let total = 0;
  const add = (id: number, distance: Match["value"] = null): void => {
    total++;
    if (limit > 0) page.offer(id, valueOf(id, distance));
  };
  if (nearest === null) filter.forEach(add);
  else for (const { id, value } of nearestDocuments(scope, filter, nearest)) add(id, value);
  const hits = page.sorted().slice(offset);
  return {
    total,
    hits: hits.map((match) => ({
      key: page.keyOf(match),
      distances: distancesOf(match.id),
      value: match.value,
    })),
  };
}

/** A field with several values is sorted by the first. */
function sortValue(scope: SearchScope, id: number, position: number): Match["value"] {
  const field = scope.contents.definition.fields[position];
  const value = scope.valuesOf(id, position)?.[0];
  if (value === undefined) return null;
  if (field.type === "NUMERIC") return Number(value);
  scope.chargeText(value);
  return field.type === "TAG" && field.isCaseSensitive ? value : foldCase(value);
}
