/** Tests the semantic cache in a real cluster: a change that is committed through one node is visible on all nodes. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { TestCluster, until } from "./harness/cluster.ts";
import { freePorts } from "./harness/free-ports.ts";
import { eventually } from "./harness/eventually.ts";

const ROOT = "token-of-the-environment-0123";
const SHOP = "token-of-the-user-shop-45678";
const NODES = [0, 1, 2];
const CATCH_UP_MS_MAX = 250;

type Fields = Readonly<Record<string, unknown>>;

let cluster: TestCluster;
let ferrocachePort: number;
beforeAll(async () => {
  cluster = await TestCluster.prepare({
    environment: { FERRITE_AUTH_TOKEN: ROOT },
    settings: { "auth-token-file": "http-tokens" },
  });
  writeFileSync(join(cluster.directory, "http-tokens"), `shop user=shop ${SHOP}`, { mode: 0o600 });
  [ferrocachePort] = await freePorts(1);
  cluster.spawn(0, { "answers-port": String(ferrocachePort) });
  for (const node of NODES.slice(1)) cluster.spawn(node);
  await Promise.all(NODES.map((node) => cluster.ready(node)));
});
afterAll(async () => {
  await cluster?.close();
});

async function ask(
  node: number,
  request: string,
  fields: Fields = {},
  token = ROOT,
): Promise<[number, Fields]> {
  const [method, path] = request.split(" ");
  const { host, httpPort } = cluster.nodes[node];
  const about = { embedding: [1, 0.5, 0.25], model_id: "m", ...fields };
  const answer = await fetch(`http://${host}:${httpPort}${path}`, {
    method,
    headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
    ...(method === "POST" ? { body: JSON.stringify(about) } : {}),
  });
  return [answer.status, (await answer.json()) as Fields];
}

async function insert(node: number, fields: Fields): Promise<string> {
  const answer = { response: "yes", query_text: "is it?", ...fields };
  const [status, { id }] = await ask(node, "POST /insert", answer);
  expect(status).toBe(200);
  return id as string;
}

async function hits(fields: Fields): Promise<readonly unknown[]> {
  const asked = NODES.map((node) => ask(node, "POST /query", { threshold: 0.9, ...fields }));
  return (await Promise.all(asked)).map(([, { hit }]) => hit);
}

/** Waits until the query has the expected `hit` result on every node. */
async function everywhere(what: string, hit: boolean, fields: Fields): Promise<void> {
  await until(what, async () => (await hits(fields)).every((said) => said === hit));
}

it("a query on another node immediately finds a newly inserted entry, and immediately misses a removed one", async () => {
  const namespace = { model_id: "in-turn", threshold: 0.9 };
  const isFound = async (node: number): Promise<unknown> =>
    (await ask(node, "POST /query", namespace))[1]["hit"];
  const wrong: string[] = [];
  let checked = 0;
  for (let round = 0; round < 60; round++) {
    const writer = round % 3;
    const reader = (writer + 1 + (round % 2)) % 3;
    const sinceMs = performance.now();
    const id = await insert(writer, { model_id: namespace.model_id });
    const before = await isFound(reader);
    await ask(writer, round < 30 ? `DELETE /entry/${id}` : "POST /admin/invalidate", namespace);
    const after = await isFound(reader);
    // A node waits at most CATCH_UP_MS_MAX for the other nodes to apply a change before it replies. An iteration that took longer
    // has no such guarantee, so it is not checked.
    if (performance.now() - sinceMs >= CATCH_UP_MS_MAX) continue;
    checked++;
    if (before !== true) wrong.push(`missed in round ${round}`);
    if (after !== false) wrong.push(`still found in round ${round}`);
  }
  expect(checked).toBeGreaterThan(0);
  expect(wrong).toEqual([]);
});

it("an entry is found on every node, and a delete through any node removes it from all", async () => {
  const id = await insert(0, {});
  await everywhere("it is found", true, {});
  // Inserts through one node, and at once deletes through another that may not have applied the insert yet.
  const late = await insert(1, { cache_scope: "late" });
  expect(await ask(2, `DELETE /entry/${late}`)).toEqual([200, { deleted: true }]);
  expect(await ask(2, `DELETE /entry/${id}`)).toEqual([200, { deleted: true }]);
  await everywhere("it is gone", false, {});
  await everywhere("the second entry is gone", false, { cache_scope: "late" });
  expect(await ask(0, `DELETE /entry/${id}`)).toEqual([404, { error: "entry not found" }]);
});

it("the port set by `answers-port` serves health, statistics and metrics in the formats of ferrocache, the cache server that it emulates", async () => {
  const get = async (path: string): Promise<unknown> => {
    const headers = { authorization: `Bearer ${ROOT}` };
    const answer = await fetch(`http://127.0.0.1:${ferrocachePort}${path}`, { headers });
    return path === "/metrics" ? await answer.text() : await answer.json();
  };
  const id = await insert(0, { cache_scope: "known" });
  await eventually(async () => {
    expect(await get("/health")).toMatchObject({ status: "ok", entry_count: 1 });
    expect(await get("/stats")).toMatchObject({ namespaces: { "m::known": { entry_count: 1 } } });
    expect(await get("/metrics")).toContain("\nferrocache_index_entries 1\n");
  });
  expect(await ask(1, `DELETE /entry/${id}`)).toEqual([200, { deleted: true }]);
});

it("an invalidation deletes the matching entries on all nodes, whichever node inserted them", async () => {
  const namespace = { cache_scope: "stale" };
  const ids = await Promise.all(NODES.map((node) => insert(node, namespace)));
  const [status, answer] = await ask(1, "POST /admin/invalidate", {
    ...namespace,
    threshold: 0.99,
  });
  expect([status, answer["invalidated_count"]]).toEqual([200, 3]);
  expect((answer["uuids"] as readonly string[]).toSorted()).toEqual(ids.toSorted());
  await everywhere("they are gone", false, namespace);
});

it("when three nodes concurrently insert the first entry of a namespace with different embedding dimensions, exactly one insert succeeds", async () => {
  for (let round = 0; round < 5; round++) {
    const namespace = { cache_scope: `begun ${round}`, response: "yes", query_text: "is it?" };
    const inserts = NODES.map((node) =>
      ask(node, "POST /insert", { ...namespace, embedding: Array<number>(node + 2).fill(1) }),
    );
    const statuses = (await Promise.all(inserts)).map(([status]) => status);
    expect(statuses.toSorted((one, other) => one - other)).toEqual([200, 400, 400]);
    await eventually(async () => {
      expect(await cluster.call(0, "KEYS", `answer:m:begun%20${round}:*`)).toHaveLength(1);
    });
  }
});

it("all concurrent inserts into a namespace succeed even if its entries expire immediately", async () => {
  const clients = Array.from({ length: 48 }, async (_, client) => {
    for (let count = 0; count < 4; count++) {
      await insert(client % NODES.length, { cache_scope: "brief", ttl_seconds: 0 });
    }
  });
  await Promise.all(clients);
  await eventually(async () => {
    expect(await cluster.call(0, "KEYS", "answer:m:brief:*")).toEqual([]);
  });
});

it("a node that has just restarted refuses an embedding with the wrong dimension", async () => {
  const namespace = { cache_scope: "known before" };
  await insert(0, namespace);
  expect(await cluster.end(2, "SIGTERM")).toBe(0);
  cluster.spawn(2);
  await cluster.ready(2);
  const wrong = { ...namespace, response: "no", query_text: "is it?", embedding: [1, 2] };
  expect(await ask(2, "POST /insert", wrong)).toEqual([
    400,
    { error: "dimension mismatch: expected 3, got 2" },
  ]);
});

it("an expired entry disappears on all nodes", async () => {
  const namespace = { cache_scope: "short" };
  await insert(2, { ...namespace, ttl_seconds: 8 });
  await everywhere("it is found", true, namespace);
  await everywhere("it has expired", false, namespace);
});

it("a user can query only the cache scope that its ACL rules allow, on every node", async () => {
  await cluster.call(0, "ACL", "SETUSER", "shop", "on", "%R~answer:m:shop:*", "+get");
  await insert(1, { cache_scope: "shop", response: "for the shop" });
  await insert(1, { cache_scope: "bank", response: "for the bank" });
  for (const node of NODES) {
    const query = (scope: string): ReturnType<typeof ask> =>
      ask(node, "POST /query", { cache_scope: scope, threshold: 0.9 }, SHOP);
    await until("it is found", async () => (await query("shop"))[1]["hit"] === true);
    expect((await query("shop"))[1]).toMatchObject({ response: "for the shop" });
    for (const scope of ["bank", "nothing there", "", "shop:", "sho"]) {
      const [status, { error }] = await query(scope);
      expect([status, String(error).split(" ")[0]]).toEqual([403, "NOPERM"]);
    }
    expect((await ask(node, "POST /insert", { response: "", query_text: "" }, SHOP))[0]).toBe(403);
  }
});
