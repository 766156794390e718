/** Tests the report that suggests a similarity threshold from earlier queries. */
import type { ThresholdReport } from "./cache-client.ts";
import { afterEach, beforeEach, expect, it } from "vitest";
import { SUGGESTED_FROM } from "../../../../src/server/http/semantic-cache/threshold-suggestion.ts";
import { HTTP_LIMITS } from "../../../../src/server/http/limits.ts";
import { ApiFixture } from "../api/api-fixture.ts";
import { SemanticCacheClient, type Fields } from "./cache-client.ts";

let api: ApiFixture;
let client: SemanticCacheClient;
beforeEach(async () => {
  api = await ApiFixture.open();
  client = new SemanticCacheClient(api);
});
afterEach(() => api.close());

async function report(about: Readonly<Record<string, string>> = {}): Promise<ThresholdReport> {
  const path = `/admin/threshold-report?${new URLSearchParams(about).toString()}`;
  const [status, answer] = await api.ask(path);
  expect(status).toBe(200);
  return answer as ThresholdReport;
}

/** An embedding with this cosine similarity to [1, 0]. */
function at(similarity: number): Fields {
  return { embedding: [similarity, Math.sqrt(1 - similarity ** 2)] };
}

function only(from: number, count = 1): object {
  return { count, by_similarity: [{ from, count }] };
}

it("the report counts hits, misses and exact matches by similarity, and reveals no question text", async () => {
  await client.insert();
  await client.insert({
    embedding: [0.6, -0.8],
    query_text: "Is it waterproof?",
    response: "It is.",
  });
  await client.query(at(0.97));
  await client.query(at(0.85));
  await client.query({ ...at(0.92), query_text: "how do I return it?" });
  await client.query({ embedding: [1, 0, 0], query_text: "how do I return it?" });
  const reported = await report({ model_id: "m" });
  expect(reported).toMatchObject({
    queries: 4,
    hits: only(0.97),
    misses: only(0.85),
    same_text: { count: 2, by_similarity: [{ from: 0.92, count: 1 }] },
    stored_answers: only(0.6, 2),
  });
  const hits = reported.thresholds.map(({ threshold, hits: count }) => [threshold, count]);
  expect(hits).toHaveLength(20);
  expect(hits).toEqual(
    expect.arrayContaining([
      [0.85, 4],
      [0.86, 3],
      [0.97, 3],
      [0.98, 2],
    ]),
  );
  expect(JSON.stringify(reported)).not.toContain("return it");
});

it("the report covers one namespace or all namespaces, and counts a miss in a conversation for the conversation's scope too", async () => {
  const talk = { cache_scope: "a:b", conversation_id: "c" };
  await client.insert(talk);
  await client.query(talk);
  await client.query({ ...talk, ...at(0.7) });
  await client.query({ cache_scope: "a" });
  const [talked, scoped] = [
    await report({ model_id: "m", ...talk }),
    await report({ model_id: "m", cache_scope: "a:b" }),
  ];
  expect(talked).toMatchObject({ queries: 2, hits: only(1), misses: only(0.7) });
  expect(scoped).toMatchObject({ queries: 1, misses: { count: 1, by_similarity: [] } });
  const all = await report();
  expect(all).toMatchObject({ queries: 3, hits: only(1), misses: { count: 2 } });
  expect(all.places).toEqual([
    { model_id: "m", cache_scope: "a:b", conversation_id: "c", queries: 2, hits: 1 },
    { model_id: "m", cache_scope: "a:b", conversation_id: "", queries: 1, hits: 0 },
    { model_id: "m", cache_scope: "a", conversation_id: "", queries: 1, hits: 0 },
  ]);
  expect(await report({ model_id: "m::a:b" })).toMatchObject({ queries: 0, places: [] });
});

it("the report suggests no threshold if there is too little data, and says how many queries and entries are needed", async () => {
  const { queries, answers } = SUGGESTED_FROM;
  const wanted = `at least ${queries} queries and ${answers} entries`;
  expect((await report()).suggestion).toEqual({
    threshold: null,
    reason: expect.stringContaining(wanted) as unknown,
  });
});

it("the report lists only the reportedNamespacesMax most queried namespaces", async () => {
  const shown = HTTP_LIMITS.reportedNamespacesMax;
  for (let place = 0; place <= shown; place++) await client.query({ cache_scope: `${place}` });
  await client.query({ cache_scope: `${shown}` });
  const { places, queries } = await report();
  expect(queries).toBe(shown + 2);
  expect(places).toHaveLength(shown);
  expect(places[0]).toMatchObject({ cache_scope: `${shown}`, queries: 2 });
});

it("the report compares stored entries with each other in at most comparedNamespacesMax namespaces", async () => {
  const compared: number[] = [];
  const { answers } = api;
  const nearestOthers = answers.nearestOthers.bind(answers);
  answers.nearestOthers = (places) => {
    compared.push(places.length);
    return nearestOthers(places);
  };
  for (let place = 0; place <= HTTP_LIMITS.comparedNamespacesMax; place++) {
    await client.insert({ cache_scope: `${place}` });
  }
  await report();
  expect(compared).toEqual([HTTP_LIMITS.comparedNamespacesMax]);
});

it("a request for the report is refused if it has an unknown parameter, a scope without a model, or an overlong name", async () => {
  const long = "é".repeat(600);
  const wrong = { model: "m" };
  for (const about of [wrong, { cache_scope: "a" }, { model_id: "m", cache_scope: long }]) {
    const path = `/admin/threshold-report?${new URLSearchParams(about).toString()}`;
    expect(await api.ask(path)).toEqual([400, { error: expect.any(String) as unknown }]);
  }
});
