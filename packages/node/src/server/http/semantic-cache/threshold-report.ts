/** Builds the threshold report: how near queries came to entries, and how near entries are to each other. */
import type { CacheNamespace } from "../../../search/semantic-cache/cache-namespace.ts";
import { HTTP_LIMITS } from "../limits.ts";
import type { SemanticCacheService } from "./cache-service.ts";
import type { CacheCaller } from "./semantic-cache-backend.ts";
import { NamespaceStats, SimilarityCounts, type SimilarityCount } from "./queried-namespaces.ts";
import { suggestion, THRESHOLDS, type Suggestion } from "./threshold-suggestion.ts";

interface Distribution {
  readonly count: number;
  readonly by_similarity: readonly SimilarityCount[];
}

export interface ThresholdReport {
  readonly suggestion: Suggestion;
  readonly queries: number;
  readonly hits: Distribution;
  readonly misses: Distribution;
  readonly same_text: Distribution;
  readonly stored_answers: Distribution;
  readonly thresholds: readonly {
    readonly threshold: number;
    readonly hits: number;
    readonly near_answers: number;
  }[];
  readonly places: readonly {
    readonly model_id: string;
    readonly cache_scope: string;
    readonly conversation_id: string;
    readonly queries: number;
    readonly hits: number;
  }[];
}

/** A null `place` selects all namespaces that the caller may read. @throws HttpError if the caller may not read `place` */
export async function thresholdReport(
  service: SemanticCacheService,
  asker: CacheCaller,
  place: CacheNamespace | null,
): Promise<ThresholdReport> {
  if (place !== null) await service.checkRead(asker, place);
  const places =
    place === null
      ? service.asked.all().filter((one) => service.mayRead(asker, one.place))
      : [service.asked.of(place)];
  const stored =
    place === null
      ? (await service.census(asker, HTTP_LIMITS.comparedNamespacesMax)).places.map(
          (facts) => facts.place,
        )
      : [place];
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

function distribution(counts: SimilarityCounts): Distribution {
  return { count: counts.total, by_similarity: counts.list() };
}

function mostAsked(places: readonly NamespaceStats[]): ThresholdReport["places"] {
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
