/** The semantic cache, the HTTP status and the console in a sharded cluster. */
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { chromium } from "playwright-core";
import { afterAll, beforeAll, expect, it } from "vitest";
import { NAMED_IDS_MAX } from "../../../packages/node/src/server/http/semantic-cache/shard-handler.ts";
import { cacheEntryKey } from "../../../packages/node/src/search/semantic-cache/cache-namespace.ts";
import { writeCacheEntry } from "../../../packages/node/src/search/semantic-cache/entry-record.ts";
import { hasSlot, slotOf } from "../../../packages/node/src/engine/shards/slots.ts";
import { eventually } from "../harness/eventually.ts";
import { ShardedCluster } from "../harness/sharded-cluster.ts";

const ROOT = "token-of-the-environment-0123";
const SHOP = "token-of-the-user-shop-45678";
const ENTRIES = 40;
const CHROMIUM = "/usr/bin/chromium";

type Fields = Readonly<Record<string, unknown>>;

let cluster: ShardedCluster;
const ids: string[] = [];

beforeAll(async () => {
  cluster = new ShardedCluster({ environment: { FERRITE_AUTH_TOKEN: ROOT } });
  const first = await cluster.prepareShard({ settings: { "auth-token-file": "tokens" } });
  writeFileSync(join(first.directory, "tokens"), `shop user=shop ${SHOP}`, { mode: 0o600 });
  await cluster.startShard(0);
  await first.newestLevel();
  // Half of the entries are inserted before the second shard is added, so that some of them have to move.
  for (let at = 0; at < ENTRIES / 2; at++) ids.push(await insert(0, entry(at)));
  await cluster.addShard();
  await cluster.rebalance();
  for (let at = ENTRIES / 2; at < ENTRIES; at++) ids.push(await insert(1, entry(at)));
});
afterAll(() => cluster?.close());

/** Returns the embedding of entry number `at`. The embeddings of neighboring entries are 0.05 radians apart. */
function direction(at: number): number[] {
  return [Math.cos(at / 20), Math.sin(at / 20), 0];
}

function entry(at: number): Fields {
  return { embedding: direction(at), query_text: `question ${at}`, response: `response ${at}` };
}

function urlOf(shard: number, path: string): string {
  return `http://127.0.0.1:${cluster.shards[shard].nodes[0].httpPort}${path}`;
}

async function ask(
  shard: number,
  request: string,
  fields: Fields = {},
  token = ROOT,
): Promise<[number, Fields]> {
  const [method, path] = request.split(" ");
  const body = { embedding: direction(0), model_id: "m", ...fields };
  const reply = await fetch(urlOf(shard, path), {
    method,
    headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
    ...(method === "POST" ? { body: JSON.stringify(body) } : {}),
  });
  return [reply.status, (await reply.json()) as Fields];
}

async function insert(shard: number, fields: Fields): Promise<string> {
  const [status, reply] = await ask(shard, "POST /insert", { ...entry(0), ...fields });
  expect([status, reply]).toMatchObject([200, { status: "ok" }]);
  return reply["id"] as string;
}

async function query(shard: number, fields: Fields): Promise<Fields> {
  return (await ask(shard, "POST /query", { threshold: 0.9, ...fields }))[1];
}

async function expectAllFound(shard: number): Promise<void> {
  for (const [at, id] of ids.entries()) {
    const near = await query(shard, { embedding: direction(at + 0.3) });
    expect(near).toMatchObject({ id, response: `response ${at}`, exact_match: false });
    const same = await query(shard, { query_text: `Question  ${at}` });
    expect(same).toMatchObject({ id, exact_match: true });
  }
}

it("Any node finds the nearest entry across all shards, and counts the entries of all shards", async () => {
  for (const [shard, group] of cluster.shards.entries()) {
    expect(await group.call(0, "DBSIZE")).toBeLessThan(ENTRIES);
    await expectAllFound(shard);
    expect(await query(shard, { embedding: [0, 0, 1] })).toEqual({ hit: false });
    expect((await ask(shard, "GET /answers/stats"))[1]).toMatchObject({
      entry_count: ENTRIES,
      namespaces: { m: { entry_count: ENTRIES, dimension: 3 } },
    });
    const [, used] = await ask(shard, "GET /admin/entry-stats");
    expect(used).toHaveProperty("namespaces.m.top_entries.length", 10);
    // The report must compare entries across shards, because an entry's nearest neighbor is often on the other shard.
    const [, report] = await ask(shard, "GET /admin/threshold-report");
    expect(report["stored_answers"]).toMatchObject({
      count: ENTRIES,
      by_similarity: [{ count: ENTRIES }],
    });
  }
});

it("A query returns the newest entry with the same text, and every shard enforces a namespace's embedding dimension", async () => {
  for (let round = 0; round < 8; round++) {
    const namespace = { model_id: `model-${round}` };
    await insert(0, namespace);
    for (const shard of [0, 1]) {
      for (const request of ["POST /insert", "POST /query", "POST /admin/invalidate"]) {
        const other = {
          ...entry(0),
          ...namespace,
          embedding: [1, 2],
          query_text: "",
          threshold: 0.5,
        };
        const { response: _, query_text: __, ...rest } = other as Fields;
        expect(await ask(shard, request, request === "POST /insert" ? other : rest)).toEqual([
          400,
          { error: "dimension mismatch: expected 3, got 2" },
        ]);
      }
    }
    const id = await insert(0, namespace);
    expect(await query(1, { ...namespace, query_text: "question 0" })).toMatchObject({ id });
  }
});

it("Deletes and invalidations reach every shard", async () => {
  const namespace = { model_id: "gone", threshold: 0.5 };
  const inserted: string[] = [];
  for (let at = 0; at < 16; at++) inserted.push(await insert(0, { model_id: "gone" }));
  for (const id of inserted.splice(0, 6)) {
    expect((await ask(1, `DELETE /entry/${id}`))[0]).toBe(200);
    expect((await ask(0, `DELETE /entry/${id}`))[0]).toBe(404);
  }
  const [, { uuids }] = await ask(1, "POST /admin/invalidate", namespace);
  expect((uuids as string[]).toSorted()).toEqual(inserted);
  expect(await query(0, namespace)).toEqual({ hit: false });
});

it("An invalidation deletes all matching entries, even if a shard has more than it can list in one reply", async () => {
  const namespace = { model: "many", scope: "", conversation: "" };
  const count = NAMED_IDS_MAX + 1;
  const embedding = Float32Array.from(direction(0));
  const answer = { embedding, question: "", answer: "", partEnds: [], tokens: 0, milliseconds: 0 };
  const record = Buffer.from(writeCacheEntry(answer));
  const { ownedSlots } = (await cluster.list(1))!;
  const keys = Array.from({ length: 3 * count }, (_, at) => cacheEntryKey(namespace, `${at}`))
    .filter((key) => hasSlot(ownedSlots, slotOf(Buffer.from(key))))
    .slice(0, count);
  const client = await cluster.shards[1].client(0);
  await Promise.all(client.pipeline(keys.map((key) => ["SET", key, record])));
  client.close();
  const wanted = { model_id: "many", threshold: 0.5 };
  await eventually(async () => expect(await query(0, wanted)).toMatchObject({ hit: true }));
  expect((await ask(0, "POST /admin/invalidate", wanted))[1]["invalidated_count"]).toBe(count);
  expect(await query(0, wanted)).toEqual({ hit: false });
});

it("A user's permissions are enforced on every shard", async () => {
  await cluster.call("ACL", "SETUSER", "shop", "on", "+get", "+set", "+del", "~answer:m:shop:*");
  const own = { cache_scope: "shop" };
  for (const [at, id] of ids.slice(0, 12).entries()) {
    const near = { embedding: direction(at), threshold: 0.9 };
    expect((await ask(0, "POST /query", near, SHOP))[0]).toBe(403);
    expect((await ask(0, "POST /query", { ...near, model_id: `none-${at}` }, SHOP))[0]).toBe(403);
    expect((await ask(0, "POST /insert", entry(at), SHOP))[0]).toBe(403);
    expect((await ask(0, `DELETE /entry/${id}`, {}, SHOP))[0]).toBe(403);
    expect((await ask(0, "POST /insert", { ...entry(at), ...own }, SHOP))[0]).toBe(200);
    expect((await ask(0, "POST /query", { ...near, ...own }, SHOP))[1]["response"]).toBe(
      `response ${at}`,
    );
  }
});

it("Queries, inserts and deletes succeed while slots move", async () => {
  await cluster.addShard();
  const state = { isMoving: true };
  const moved = cluster.rebalance().finally(() => (state.isMoving = false));
  const repeat = async (work: () => Promise<void>): Promise<void> => {
    do await work();
    while (state.isMoving);
  };
  const change = async (): Promise<void> => {
    const namespace = { model_id: "moving" };
    const id = await insert(2, namespace);
    expect(await query(0, namespace)).toMatchObject({ id });
    expect((await ask(1, `DELETE /entry/${id}`))[0]).toBe(200);
    expect(await query(2, namespace)).toEqual({ hit: false });
  };
  await Promise.all([moved, repeat(() => expectAllFound(1)), repeat(change)]);
  await expectAllFound(2);
});

it("GET /cluster/status lists the shards with their leaders and members", async () => {
  await eventually(async () => {
    const [, { sharding }] = await ask(1, "GET /cluster/status");
    const shards = [0, 1, 2].map((id) => ({
      id,
      leader_name: `s${id}n1`,
      members: [{ is_up: true }],
    }));
    expect(sharding).toMatchObject({ shard_id: 1, shards, move: null });
  });
});

it.skipIf(!existsSync(CHROMIUM) && process.env["CI"] !== "true")(
  "The web console lists the shards, and follows a MOVED redirection at its prompt",
  async () => {
    await cluster.call("ACL", "SETUSER", "ops", "on", ">a-long-password", "~*", "+@all");
    const owner = await cluster.ownerOf("greeting");
    const browser = await chromium.launch({ executablePath: CHROMIUM });
    try {
      const page = await browser.newPage();
      page.setDefaultTimeout(100_000);
      await page.goto(urlOf((owner + 1) % 3, "/console"));
      await page.getByRole("heading", { name: "Ferrite" }).waitFor();
      await page.keyboard.press("Shift+Tab");
      await page.keyboard.type("ops");
      await page.keyboard.press("Tab");
      await page.keyboard.type("a-long-password\n");
      const shards = page.getByRole("table", { name: "Shards" });
      expect(await shards.getByRole("row", { name: "s2n1" }).textContent()).toMatch(/5,46[12]/);
      await page.keyboard.type("GET greeting\n");
      const reply = await page.getByRole("log").locator("pre").textContent();
      expect(reply).toBe("(nil)");
    } finally {
      await browser.close();
    }
  },
);

it("If a shard is down, requests fail instead of returning a partial result", async () => {
  await cluster.shards[2].end(0, "SIGKILL");
  const replies = await Promise.all([
    ask(0, "POST /query", { threshold: 0.5 }),
    ask(1, "POST /admin/invalidate", { threshold: 0.5 }),
    ask(0, `DELETE /entry/${ids[0]}`),
    ask(1, "GET /answers/stats"),
  ]);
  for (const reply of replies) {
    expect(reply).toEqual([503, { error: expect.stringContaining("shard 2 is unavailable") }]);
  }
});
