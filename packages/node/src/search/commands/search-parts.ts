/** FT.SEARCH in a sharded cluster. Each shard sends the hits that could be on the requested page, and the client's node merges them. */
import type { SearchRequest } from "../../engine/search/query.ts";
import type { ParsedSearch } from "../../engine/search/search-parser.ts";
import type { KeyContext } from "../../engine/commands/command.ts";
import type { SearchHit, SearchResult } from "../../engine/commands/views/document-search-view.ts";
import { writePairs, writeResult, type Field, type ResultWriter } from "./result-writer.ts";
import { checkedParts, definitionDigest } from "./search-command.ts";

/** The name of a KNN distance that the query leaves unnamed. It is not a byte string, so no client can use it. */
const UNNAMED_DISTANCE = "\u0100";
/** The cost of merging one hit. */
const HIT_NS = 2000;
const HIT_BYTES = 128;

type SortValue = SearchHit["value"];
/** `distance` is the KNN distance, or null. A shard of release 0.2.0 sends no score. */
type PartHit = readonly [
  key: string,
  value: SortValue,
  distance: SortValue,
  fields: Field[],
  score?: number,
];

interface SearchPart {
  readonly digest: string | undefined;
  readonly total: number;
  readonly scoreMax?: number;
  readonly hits: readonly PartHit[];
}

/** The request that each shard runs. */
export function partRequest(request: SearchRequest): SearchRequest {
  const { nearest, order, scorer, offset, limit } = request;
  const pageEnd = limit === 0 ? 0 : offset + limit;
  if (nearest === null) return { ...request, offset: 0, limit: pageEnd };
  const isByDistance =
    scorer === null &&
    (order === null || (order.by === nearest.distanceName && !order.isDescending));
  return {
    ...request,
    nearest: { ...nearest, distanceName: nearest.distanceName ?? UNNAMED_DISTANCE },
    offset: 0,
    // Unless the order is by distance, a shard sends all its KNN results, because it cannot know which of them are
    // among the nearest overall.
    limit: isByDistance || pageEnd === 0 ? pageEnd : nearest.count,
  };
}

export function partOf(
  context: KeyContext,
  { nearest }: SearchRequest,
  { total, hits, scoreMax }: SearchResult,
  writer: ResultWriter,
): SearchPart {
  const distanceName = nearest?.distanceName ?? UNNAMED_DISTANCE;
  return {
    digest: definitionDigest(context),
    total,
    scoreMax,
    hits: hits.map((hit) => {
      context.budget?.require(HIT_NS, HIT_BYTES + hit.key.length);
      return [
        hit.key,
        hit.value,
        hit.distances.get(distanceName) ?? null,
        writer.copyFields(hit),
        hit.score,
      ];
    }),
  };
}

/** @throws SearchError */
export function writeMerged(
  context: KeyContext,
  search: ParsedSearch,
  given: readonly unknown[],
): void {
  const { nearest, order, offset, limit } = search.request;
  const parts = checkedParts(context, given, isWellFormed);
  const hitCount = parts.reduce((count, part) => count + part.hits.length, 0);
  context.budget?.require(hitCount * HIT_NS, hitCount * HIT_BYTES);
  let hits = parts.flatMap((part) =>
    part.hits.map(([key, value, distance, fields, score = 0]) => ({
      key,
      value,
      distance,
      fields,
      score,
    })),
  );
  let total = parts.reduce((count, part) => count + part.total, 0);
  let scoreMax = Math.max(...parts.map((part) => part.scoreMax ?? 0));
  if (nearest !== null) {
    total = Math.min(total, nearest.count);
    hits = hits.sort(inOrderOf("distance", false)).slice(0, nearest.count);
    scoreMax = hits.reduce((most, { score }) => Math.max(most, score), 0);
  }
  hits.sort(inOrderOf("value", order?.isDescending === true));
  const page = hits.slice(offset, offset + limit);
  const writeFields = (at: number): void => {
    context.reply.map(page[at].fields.length);
    writePairs(context, page[at].fields);
  };
  writeResult(context.reply, search, { total, scoreMax, hits: page }, writeFields);
}

/** Sorts as a single node's index does: missing values come last, and keys break ties. */
function inOrderOf<Name extends string>(name: Name, isDescending: boolean) {
  type Sorted = Record<Name, SortValue> & { readonly key: string };
  return (one: Sorted, other: Sorted): number => {
    const first: SortValue = one[name];
    const second: SortValue = other[name];
    if (first === second) return one.key < other.key ? -1 : 1;
    if (first === null || second === null) return first === null ? 1 : -1;
    return first < second === isDescending ? 1 : -1;
  };
}

function isWellFormed({ total, hits }: SearchPart): boolean {
  const isField = (field: Field): boolean =>
    Array.isArray(field) &&
    field[0] instanceof Uint8Array &&
    (field[1] === null || field[1] instanceof Uint8Array);
  const isHit = (hit: PartHit): boolean =>
    Array.isArray(hit) &&
    typeof hit[0] === "string" &&
    Array.isArray(hit[3]) &&
    hit[3].every(isField) &&
    typeof (hit[4] ?? 0) === "number";
  return Number.isSafeInteger(total) && Array.isArray(hits) && hits.every(isHit);
}
