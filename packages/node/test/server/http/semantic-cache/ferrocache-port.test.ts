/**
 * Tests semantic-cache-port, the extra port for clients written for the ferrocache server. It serves /health, /metrics and /stats
 * in ferrocache's format, and all other routes as the main HTTP port does.
 */
import { afterEach, beforeEach, expect, it } from "vitest";
import type { HttpServerHandle } from "../../../../src/server/http/listener.ts";
import { startFerrocacheServer } from "../../../../src/server/http/ferrocache-server.ts";
import { createFerrocacheRegistry } from "../../../../src/diagnostics/metrics/ferrocache-metrics.ts";
import { ApiFixture } from "../api/api-fixture.ts";
import { SemanticCacheClient } from "./cache-client.ts";

const TOKEN = "a-token-of-ferrocache";

let api: ApiFixture;
let server: HttpServerHandle;
beforeEach(async () => {
  api = await ApiFixture.open({ authToken: TOKEN });
  const entryCount = (): number => api.answers.count;
  const members = [{ connected: true }, { connected: false }];
  server = await startFerrocacheServer({
    host: "127.0.0.1",
    port: 0,
    nodeId: "node-1",
    entryCount,
    registry: createFerrocacheRegistry({
      counts: api.answerCounts,
      entryCount,
      compactions: () => 4,
      members: () => members,
    }),
    loadApi: () => Promise.resolve(api.handle),
  });
  const client = new SemanticCacheClient(api, TOKEN);
  const id = await client.insert({ tokens: 50, latency_ms: 1500, cache_scope: "shop" });
  await client.insert({ embedding: [0, 1] });
  await client.query({ cache_scope: "shop" });
  await client.query({ cache_scope: "shop", query_text: "How do I return it?" });
  await client.query({ cache_scope: "none" });
  await client.send(`DELETE /entry/${id}`);
});
afterEach(async () => {
  await server.close();
  await api.close();
});

function get(path: string, token = TOKEN): Promise<Response> {
  const headers = token === "" ? {} : { authorization: `Bearer ${token}` };
  return fetch(`http://127.0.0.1:${server.address.port}${path}`, { headers });
}

it("the ferrocache port serves /health without a token", async () => {
  const answer = await get("/health", "");
  expect(await answer.text()).toBe('{"status":"ok","node_id":"node-1","entry_count":1}');
});

it("the ferrocache port serves metrics under ferrocache's names, and they reveal no cache scope", async () => {
  const answer = await get("/metrics", "");
  expect(answer.headers.get("content-type")).toBe("text/plain; version=0.0.4; charset=utf-8");
  const text = await answer.text();
  const numbers = Object.fromEntries(
    [...text.matchAll(/^ferrocache_(\w+) (\S+)$/gm)].map(([, name, value]) => [
      name,
      Number(value),
    ]),
  );
  expect(numbers).toMatchObject({
    queries_total: 3,
    queries_hit_total: 2,
    queries_miss_total: 1,
    exact_match_hits_total: 1,
    inserts_total: 2,
    deletions_total: 1,
    invalidations_total: 0,
    compactions_total: 4,
    read_repairs_total: 0,
    index_entries: 1,
    cluster_nodes: 2,
    peers_dead: 1,
    query_duration_seconds_count: 3,
    insert_duration_seconds_count: 2,
  });
  expect(numbers["hit_rate"]).toBeCloseTo(2 / 3);
  expect(text).not.toContain("shop");
});

it("the ferrocache port serves /stats only to clients with a token", async () => {
  expect((await get("/stats", "")).status).toBe(401);
  expect(await (await get("/stats")).json()).toMatchObject({
    entry_count: 1,
    hnsw: { dimension: 2 },
    namespaces: { m: { entry_count: 1, dimension: 2, total_accesses: 0 } },
    counters: { queries_total: 3, queries_hit: 2, inserts_total: 2, deletions_total: 1 },
  });
  expect(await (await get("/answers/stats?x")).json()).toHaveProperty("hnsw");
});

it("the ferrocache port serves all other routes as the main HTTP port does", async () => {
  expect(await (await get("/cluster/status")).json()).toMatchObject({ mode: "single" });
  expect((await get("/nothing")).status).toBe(404);
  expect(api.answerCounts).toMatchObject({ savedTokens: 100, savedMilliseconds: 3000 });
});

it("/cluster/status reports read_repair_enabled as true only on the ferrocache port", async () => {
  for (const path of ["/cluster/status", "/cluster/status?local=true"]) {
    expect(await (await get(path)).json()).toMatchObject({ read_repair_enabled: true });
  }
  const own = await api.fetch("/cluster/status", { token: TOKEN });
  expect(await own.json()).toMatchObject({ read_repair_enabled: false });
});
