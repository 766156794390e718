import { expect, it } from "vitest";
import {
  NamespaceStats,
  QueriedNamespaces,
  SimilarityCounts,
} from "../../../../src/server/http/semantic-cache/queried-namespaces.ts";
import { suggestion } from "../../../../src/server/http/semantic-cache/threshold-suggestion.ts";
import { HTTP_LIMITS } from "../../../../src/server/http/limits.ts";

const NAMESPACE = { model: "m", scope: "", conversation: "" };

function counts(...groups: readonly (readonly [count: number, similarity: number])[]) {
  const made = new SimilarityCounts();
  for (const [count, similarity] of groups) {
    for (let at = 0; at < count; at++) made.add(similarity);
  }
  return made;
}

function asked(leastThreshold: number): NamespaceStats {
  const place = new NamespaceStats(NAMESPACE);
  place.leastThreshold = leastThreshold;
  place.hits.addAll(counts([40, 0.95]));
  place.misses.addAll(counts([35, 0.88], [25, 0.5]));
  return place;
}

it("the suggested threshold is the lowest at which at most 2% of entries match a different entry", () => {
  const near = counts([2, 0.93], [2, 0.87], [5, 0.86], [91, 0.4]);
  expect(suggestion(asked(0.92), near)).toEqual({
    threshold: 0.88,
    reason:
      "2 of 100 stored entries have a different entry with a similarity of at least 0.88: about " +
      "the same share of new questions would get a wrong response. 75 queries would have been " +
      "hits by their embedding; 40 were.",
  });
});

it("the suggestion warns if past queries used a lower threshold than the suggested one, and so may have been served wrong entries", () => {
  const { threshold, reason } = suggestion(asked(0.7), counts([100, 0.4]));
  expect(threshold).toBe(0.8);
  expect(reason).toMatch(
    /Queries with a threshold of 0.7 were served any closer entry, right or wrong/,
  );
});

it("no threshold is suggested if the embeddings cannot distinguish the entries or there is too little data", () => {
  expect(suggestion(asked(0.9), counts([3, 0.995], [97, 0.4]))).toEqual({
    threshold: null,
    reason:
      "3 of 100 stored entries have a different entry with a similarity of at least 0.99: these " +
      "embeddings cannot distinguish them.",
  });
  const few = {
    threshold: null,
    reason:
      "There is too little data: 100 queries since startup and 99 stored entries could be " +
      "compared, at least 100 queries and 100 entries are needed.",
  };
  expect(suggestion(asked(0.9), counts([99, 0.4]))).toEqual(few);
  const unasked = suggestion(new NamespaceStats(NAMESPACE), counts([100, 0.4]));
  expect(unasked.reason).toMatch(/too little data: 0 queries/);
});

it("similarities are counted in buckets of 0.01 without floating-point rounding errors", () => {
  const made = counts([1, 0.29], [1, 0.57], [1, 0.5799999], [1, 1], [1, -0.5]);
  made.add(null);
  expect(made.total).toBe(6);
  expect(made.list().map(({ from }) => from)).toEqual([0, 0.29, 0.57, 1]);
  expect([made.atLeast(0.29), made.atLeast(0.58), made.atLeast(0)]).toEqual([4, 1, 5]);
});

it("the statistics of the least recently queried namespace are evicted to make room for a new namespace", () => {
  const namespaces = new QueriedNamespaces();
  const ask = (scope: string): void =>
    namespaces.add({ ...NAMESPACE, scope }, 0.9, { outcome: "miss", similarity: null });
  for (let at = 0; at < HTTP_LIMITS.queriedNamespacesMax; at++) ask(`s${at}`);
  ask("s0");
  ask("one more");
  expect(namespaces.all()).toHaveLength(HTTP_LIMITS.queriedNamespacesMax);
  const queries = ["s0", "s1", "s2"].map((scope) => namespaces.of({ ...NAMESPACE, scope }).queries);
  expect(queries).toEqual([2, 0, 1]);
});
