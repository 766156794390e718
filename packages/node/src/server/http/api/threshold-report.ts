/** The route that suggests a similarity threshold from an application's own queries and entries. */
import { z } from "zod";
import type { CacheNamespace } from "../../../search/semantic-cache/cache-namespace.ts";
import { placeOf, NAME_BYTES_MAX } from "../semantic-cache/cache-requests.ts";
import { SUGGESTED_FROM, suggestion, THRESHOLDS } from "../semantic-cache/threshold-suggestion.ts";
import { HttpError } from "../http-error.ts";
import { HTTP_LIMITS } from "../limits.ts";
import { cacheCallerOf } from "./semantic-cache.ts";
import { route, type HttpRoute } from "./route.ts";
import type { SemanticCacheService } from "../semantic-cache/cache-service.ts";
import type { CacheCaller } from "../semantic-cache/semantic-cache-backend.ts";
import { NamespaceStats, SimilarityCounts } from "../semantic-cache/queried-namespaces.ts";

/** A null `place` selects all namespaces that the caller may read. @throws HttpError if the caller may not read `place` */
async function thresholdReport(
  service: SemanticCacheService,
  asker: CacheCaller,
  place: CacheNamespace | null,
) {
  if (place !== null) await service.checkRead(asker, place);
  const places =
    place === null
      ? service.asked.all().filter((one) => service.mayRead(asker, one.place))
      : [service.asked.of(place)];
  const census =
    place === null
      ? await service.census(asker, HTTP_LIMITS.comparedNamespacesMax)
      : { places: [{ place }] };
  const stored = census.places.map((facts) => facts.place);
  const near = new SimilarityCounts();
  for (const similarity of await service.nearestOthers(stored)) near.add(similarity);
  const asked = place === null ? sumOf(places) : places[0];
  return {
    suggestion: suggestion(asked, near),
    queries: asked.queries,
    hits: distribution(asked.hits),
    misses: distribution(asked.misses),
    same_text: distribution(asked.sameText),
    stored_answers: distribution(near),
    thresholds: THRESHOLDS.map((threshold) => ({
      threshold,
      hits: asked.sameText.total + asked.hits.atLeast(threshold) + asked.misses.atLeast(threshold),
      near_answers: near.atLeast(threshold),
    })),
    places: mostAsked(places),
  };
}

function sumOf(places: readonly NamespaceStats[]): NamespaceStats {
  const sum = new NamespaceStats({ model: "", scope: "", conversation: "" });
  for (const { place, hits, misses, sameText, leastThreshold } of places) {
    sum.hits.addAll(hits);
    sum.sameText.addAll(sameText);
    // A miss in a conversation is retried in its scope, and counted there.
    if (place.conversation === "") sum.misses.addAll(misses);
    sum.leastThreshold = Math.min(sum.leastThreshold, leastThreshold);
  }
  return sum;
}

function distribution(counts: SimilarityCounts) {
  return { count: counts.total, by_similarity: counts.list() };
}

function mostAsked(places: readonly NamespaceStats[]) {
  return places
    .filter(({ queries }) => queries > 0)
    .toSorted((one, other) => other.queries - one.queries)
    .slice(0, HTTP_LIMITS.reportedNamespacesMax)
    .map(({ place, queries, hits, sameText }) => ({
      model_id: place.model,
      cache_scope: place.scope,
      conversation_id: place.conversation,
      queries,
      hits: hits.total + sameText.total,
    }));
}

const COUNT = z.int().min(0);
const SIMILARITY = z.number().min(0).max(1);
const NAME = z.string().max(NAME_BYTES_MAX).optional();
/** Strict, because a misspelt parameter would silently select all namespaces. */
const QUERY = z.strictObject({
  model_id: NAME.describe("If omitted, the report covers all namespaces."),
  cache_scope: NAME,
  conversation_id: NAME,
});

const DISTRIBUTION = z.object({
  count: COUNT.describe("Includes samples whose similarity is unknown."),
  by_similarity: z
    .array(z.object({ from: SIMILARITY, count: COUNT }))
    .readonly()
    .describe("Similarity buckets, in steps of 0.01."),
});

/** Rate-limited like the admin routes, because it runs hundreds of searches. */
export const thresholdReportRoute: HttpRoute = route({
  method: "GET",
  path: "/admin/threshold-report",
  summary: "Suggest a similarity threshold",
  description:
    "Based on the queries that this node has received since it started, in the " +
    `${HTTP_LIMITS.queriedNamespacesMax} most recently queried namespaces, and on a sample of stored ` +
    "entries.",
  scopes: ["admin"],
  command: "get",
  query: QUERY,
  answer: z.object({
    suggestion: z.object({
      threshold: SIMILARITY.nullable().describe(
        `Null with fewer than ${SUGGESTED_FROM.queries} queries or ${SUGGESTED_FROM.answers} ` +
          "entries.",
      ),
      reason: z.string(),
    }),
    queries: COUNT,
    hits: DISTRIBUTION.describe("Similarity of the hits by embedding."),
    misses: DISTRIBUTION.describe("Similarity of each miss to its nearest entry."),
    same_text: DISTRIBUTION.describe("Embedding similarity of the hits by exact text."),
    stored_answers: DISTRIBUTION.describe(
      "Similarity of sampled entries to their nearest different entry.",
    ),
    thresholds: z
      .array(
        z.object({
          threshold: SIMILARITY,
          hits: COUNT.describe("Queries that would have been hits at this threshold."),
          near_answers: COUNT.describe(
            "Sampled entries that have a different entry within this threshold.",
          ),
        }),
      )
      .readonly(),
    places: z
      .array(
        z.object({
          model_id: z.string(),
          cache_scope: z.string(),
          conversation_id: z.string(),
          queries: COUNT,
          hits: COUNT,
        }),
      )
      .readonly()
      .describe(`The ${HTTP_LIMITS.reportedNamespacesMax} most frequently queried namespaces.`),
  }),
  run: ({ node, caller, query }) =>
    thresholdReport(node.answers, cacheCallerOf(caller), placeIn(query)),
});

/** Returns null if the query names no namespace. */
function placeIn(query: z.infer<typeof QUERY>): CacheNamespace | null {
  const place = placeOf(query);
  if (place.model !== "") return place;
  if (place.scope === "" && place.conversation === "") return null;
  throw new HttpError(400, "model_id is required");
}
