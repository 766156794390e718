/** Runs one request against an index that is up to date: filter, nearest vectors, sort order and page. */
import type {
  ScannedDocument,
  SearchResult,
} from "../../engine/commands/views/document-search-view.ts";
import { sortsWithoutCase } from "../../engine/search/index-definition.ts";
import type {
  MatchRequest,
  SearchRequest,
  TextStatistics,
  VectorQuery,
} from "../../engine/search/query.ts";
import { foldCase } from "../../engine/search/terms.ts";
import { hasTerms } from "../../engine/search/search-parser.ts";
import { BestMatches, contenders, type Match } from "./best-matches.ts";
import { FilterPlan } from "./filter-plan.ts";
import { seek, type Matches } from "./id-sets.ts";
import { nearestDocuments } from "./nearest-documents.ts";
import { idOf, type IdRun } from "./postings.ts";
import type { SearchScope } from "./search-scope.ts";

const DISTANCE_BYTES = 48;
const NO_DISTANCES: ReadonlyMap<string, number> = new Map();

export function runSearch(scope: SearchScope, request: SearchRequest): SearchResult {
  const { order, offset, limit } = request;
  const found = new Found(scope, request);
  const { ids, scores } = found.matches;
  const page = new BestMatches(scope, offset + limit, order?.isDescending);
  if (limit > 0 && order !== null) {
    const { by } = order;
    for (const id of ids) {
      page.offer(
        id,
        typeof by === "number" ? sortValue(scope, id, by) : (found.distancesOf(id).get(by) ?? null),
      );
    }
  } else if (limit > 0 && scores === null && found.nearest !== null) {
    for (const { id, value } of found.nearest) page.offer(id, value);
  } else if (limit > 0) {
    // The order ascends, so the sort value of a ranked match is its negated score.
    for (const id of contenders(scope, found.matches, offset + limit))
      page.offer(id, scores && -found.scoreOf(id));
  }
  const hits = page.sorted().slice(offset);
  scope.charge(0, hits.length * found.distanceCount * DISTANCE_BYTES);
  let scoreMax = 0;
  if (request.scorer === "BM25STD.NORM")
    for (const score of scores!) scoreMax = Math.max(scoreMax, score);
  return {
    total: ids.length,
    scoreMax,
    hits: hits.map((match) => ({
      key: page.keyOf(match),
      distances: found.distancesOf(match.id),
      score: found.scoreOf(match.id),
      value: match.value,
    })),
  };
}

export function runScan(
  scope: SearchScope,
  request: MatchRequest,
  visit: (document: ScannedDocument) => void,
): { readonly total: number } {
  const found = new Found(scope, request);
  const { ids } = found.matches;
  const ordered = found.nearest?.map(({ id }) => id) ?? scope.inKeyOrder(ids, ids.length);
  let id = 0;
  const document: ScannedDocument = {
    get key() {
      return scope.keyOf(id);
    },
    get score() {
      return found.scoreOf(id);
    },
    get distances() {
      return found.distancesOf(id);
    },
    valuesOf: (field) => scope.valuesOf(id, field),
  };
  for (id of ordered) visit(document);
  return { total: ids.length };
}

export function statisticsOf(scope: SearchScope, request: MatchRequest): TextStatistics {
  const { isCounted, documentCount, totalLength } = scope.access.documentsOf(scope.contents);
  const countIn = (run: IdRun): number =>
    isCounted === null
      ? run.end - run.start
      : scope.idsIn([run], (entry) => isCounted[idOf(entry)] === 1).length;
  const { scoredTerms } = new FilterPlan(scope, request);
  const frequencies = [...scoredTerms].map(([term, run]) => [term, countIn(run)] as const);
  return { documentCount, totalLength, frequencies };
}

/** The matches of a request. */
class Found {
  readonly matches: Matches;
  /** With KNN, the same documents by ascending distance. */
  readonly nearest: readonly Match[] | null;
  readonly #scope: SearchScope;
  /**
   * The vector queries whose distances are returned. A range query gives a distance only to the documents within its
   * radius.
   */
  readonly #named: readonly (readonly [query: VectorQuery, radius: number])[];

  constructor(scope: SearchScope, request: MatchRequest) {
    const { nearest, scorer } = request;
    const needsStatistics =
      scorer !== null &&
      request.statistics === undefined &&
      scope.access.isRestricted &&
      hasTerms(request.filter);
    const filter = new FilterPlan(
      scope,
      needsStatistics ? { ...request, statistics: statisticsOf(scope, request) } : request,
    );
    this.#scope = scope;
    this.nearest = nearest && nearestDocuments(scope, filter, nearest);
    const ids = this.nearest && scope.idsIn([this.nearest.map(({ id }) => id)]);
    this.matches = ids !== null && scorer === null ? { ids, scores: null } : filter.run(ids);
    this.#named = [
      ...filter.ranges.map((range) => [range, range.radius] as const),
      ...(nearest === null ? [] : [[nearest, Infinity] as const]),
    ].filter(([query]) => query.distanceName !== null);
  }

  get distanceCount(): number {
    return this.#named.length;
  }

  scoreOf(id: number): number {
    const { ids, scores } = this.matches;
    return scores === null ? 0 : scores[seek(ids, id)];
  }

  distancesOf(id: number): ReadonlyMap<string, number> {
    if (this.#named.length === 0) return NO_DISTANCES;
    const distances = new Map<string, number>();
    for (const [query, radius] of this.#named) {
      const distance = this.#scope.distance(id, query);
      if (distance !== null && distance <= radius) distances.set(query.distanceName!, distance);
    }
    return distances;
  }
}

/** A field with several values is sorted by the first. */
function sortValue(scope: SearchScope, id: number, position: number): Match["value"] {
  const { definition } = scope.contents;
  const field = definition.fields[position];
  const value = scope.valuesOf(id, position)?.[0];
  if (value === undefined) return null;
  if (field.type === "NUMERIC") return Number(value);
  scope.chargeText(value);
  return sortsWithoutCase(definition, field) ? foldCase(value) : value;
}
