/**
 * Tests the semantic cache's HTTP routes. They implement the API of ferrocache, another cache server, and respond as it does except
 * where it has bugs.
 */
import { Socket } from "node:net";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { cacheEntryKey } from "../../../../src/search/semantic-cache/cache-namespace.ts";
import { SemanticCacheError } from "../../../../src/search/semantic-cache/errors.ts";
import { DELETED_AT_ONCE_MAX } from "../../../../src/server/http/semantic-cache/cache-service.ts";
import { replyBytes } from "../../../search/semantic-cache/indexed-cache.ts";
import { until } from "../../redis/support/until.ts";
import { ApiFixture } from "../api/api-fixture.ts";
import { SemanticCacheClient, newEntry } from "./cache-client.ts";

const MISS = '200 {"hit":false}';

let api: ApiFixture;
let client: SemanticCacheClient;
beforeEach(async () => {
  api = await ApiFixture.open();
  client = new SemanticCacheClient(api);
});
afterEach(() => api.close());

function hit(id: string, more: string, response = "Within 30 days."): string {
  return `200 {"hit":true,"id":"${id}","response":"${response}",${more}}`;
}

describe("/query", () => {
  it("finds an entry above the threshold, and returns its similarity", async () => {
    expect(await client.query()).toBe(MISS);
    const id = await client.insert();
    expect(await client.query({ threshold: 1 })).toBe(
      hit(id, '"similarity":1,"exact_match":false'),
    );
    const near = { embedding: [0.8, 0.6] };
    expect(await client.query(near)).toBe(MISS);
    expect(await client.query({ ...near, threshold: 0.8 })).toBe(
      hit(id, '"similarity":0.8,"exact_match":false'),
    );
  });

  it("matches an entry by its question text, ignoring the embedding and differences in whitespace and case", async () => {
    const id = await client.insert();
    const same = { embedding: [0, 1, 0], query_text: " how do  I return IT? " };
    expect(await client.query(same)).toBe(hit(id, '"similarity":1,"exact_match":true'));
    expect(await client.query({ embedding: [0, 1], query_text: "  " })).toBe(MISS);
  });

  it("prefers an exact match to a similar entry, even if the exact match is still being indexed", async () => {
    await client.insert({ query_text: "Is it waterproof?" });
    const id = await client.insert({ embedding: [0, 1] });
    api.answers.hidden.add(cacheEntryKey({ model: "m", scope: "", conversation: "" }, id));
    expect(await client.query({ query_text: "How do I return it?" })).toBe(
      hit(id, '"similarity":1,"exact_match":true'),
    );
  });

  it("prefers an exact match to a similar entry, even if a node that is catching up applies the exact match's insert only during the search", async () => {
    await client.insert({ query_text: "Is it waterproof?" });
    const id = await client.insert({ embedding: [0, 1] });
    const { answers } = api;
    const key = answers.byId(id)!;
    answers.ready = () => Promise.resolve();
    answers.hidden.add(key);
    api.resp.replica.isCatchingUp = () => answers.hidden.size > 0;
    const nearest = answers.nearest.bind(answers);
    answers.nearest = async (...asked) => {
      const found = await nearest(...asked);
      answers.hidden.clear();
      return found;
    };
    expect(await client.query({ query_text: "How do I return it?" })).toBe(
      hit(id, '"similarity":1,"exact_match":true'),
    );
  });

  it("serves known exact matches while the index is loading, and refuses similarity searches", async () => {
    await client.insert({ response: "known" });
    const late = new SemanticCacheError("STILL_READING", "this node is still reading its answers");
    api.answers.ready = () => Promise.reject(late);
    const same = { query_text: "how do I return it?" };
    expect(await client.query(same)).toContain('"response":"known"');
    const refused = '503 {"error":"this node is still reading its answers"}';
    expect(await client.query({ query_text: "Something else?" })).toBe(refused);
  });

  it("returns the newest entry if several have the same question text", async () => {
    for (const response of ["old", "older still", "new"]) await client.insert({ response });
    expect(await client.query({ query_text: "How do I return it?" })).toContain('"response":"new"');
  });

  it("returns the previous entry for a question if the newest entry is deleted during the query", async () => {
    await client.insert({ query_text: "Is it waterproof?", response: "near" });
    await client.insert({ embedding: [0, 1], response: "old" });
    const newest = await client.insert({ embedding: [0, 1] });
    const found = api.answers.toQuestion.bind(api.answers);
    const keys = [api.answers.byId(newest)!];
    api.answers.toQuestion = (place, question) => keys.pop() ?? found(place, question);
    await client.send(`DELETE /entry/${newest}`);
    const answer = await client.query({ query_text: "How do I return it?" });
    expect(answer).toContain('"response":"old","similarity":1,"exact_match":true');
  });

  it("searches the conversation's namespace first, then its scope's namespace, and no other", async () => {
    await client.insert({ response: "of all" });
    await client.insert({ response: "of another scope", cache_scope: "other" });
    const here = { cache_scope: "shop", conversation_id: "c1" };
    expect(await client.query(here)).toBe(MISS);
    const ofScope = await client.insert({ response: "of the scope", cache_scope: "shop" });
    expect(await client.query(here)).toBe(
      hit(ofScope, '"similarity":1,"exact_match":false,"scope":"global"', "of the scope"),
    );
    const own = await client.insert({ ...here, response: "own" });
    expect(await client.query(here)).toBe(
      hit(own, '"similarity":1,"exact_match":false,"scope":"conversation"', "own"),
    );
    expect(await client.query({ cache_scope: "shop" })).toContain("of the scope");
    expect(await client.query({ ...here, conversation_id: "c2" })).toContain("of the scope");
    // A blank scope or conversation ID is treated as if it were absent.
    expect(await client.query({ cache_scope: " ", conversation_id: "" })).toContain('"of all"');
  });

  it("cannot reach another namespace through separators in names", async () => {
    await client.insert({ cache_scope: "s", conversation_id: "x", response: "secret" });
    for (const names of [
      { model_id: "m::s", conversation_id: "x" },
      { model_id: "m::s::conv_x" },
      { model_id: "m:s:x" },
      { model_id: "m%3As", cache_scope: "x" },
      { cache_scope: "s::conv_x" },
      { cache_scope: "s:x" },
      { cache_scope: "S", conversation_id: "x" },
      { cache_scope: "s*" },
    ]) {
      expect(await client.query(names), JSON.stringify(names)).toBe(MISS);
    }
  });

  it("skips an entry that was deleted after the index search", async () => {
    const gone = await client.insert({ embedding: [1, 0.1], response: "gone" });
    const left = await client.insert({ embedding: [1, 0.2], response: "left" });
    const { answers } = api;
    const nearest = answers.nearest.bind(answers);
    answers.nearest = async (...asked) => {
      const found = await nearest(...asked);
      await client.send(`DELETE /entry/${gone}`);
      return found;
    };
    expect(await client.query({ embedding: [1, 0] })).toContain(`"id":"${left}"`);
  });

  it("streams a response as server-sent events, part by part", async () => {
    const parts = ["", "Within ", "30 ", "days 🙂."];
    const id = await client.insert({ response: parts.join(""), parts });
    const events = (...data: readonly string[]): string =>
      `200 ${data.map((text) => `data: ${text}\n\n`).join("")}`;
    expect(await client.query({ stream: true })).toBe(
      events(
        `{"hit":true,"id":"${id}","similarity":1,"exact_match":false}`,
        '{"part":"Within "}',
        '{"part":"30 "}',
        '{"part":"days 🙂."}',
        "[DONE]",
      ),
    );
    expect(await client.query({ stream: true, model_id: "other" })).toBe(
      events('{"hit":false}', "[DONE]"),
    );
    await client.insert({ model_id: "whole" });
    expect(await client.query({ stream: true, model_id: "whole" })).toContain(
      'data: {"part":"Within 30 days."}\n\ndata: [DONE]',
    );
  });

  it("searches again if entries were applied while the leader was confirming the read, and counts the query only once", async () => {
    const id = await client.insert();
    const { answers, resp } = api;
    const key = answers.byId(id)!;
    const stored = resp.replica.keyspace;
    const name = Buffer.from(key);
    const moved = { buffer: Buffer.from("elsewhere"), start: 0, end: 9 };
    const { nowMs } = resp.replica;
    stored.moveTo(stored.find(name, 0, name.length, nowMs), moved, nowMs);
    resp.replica.confirmRead = (done) => {
      const back = { buffer: name, start: 0, end: name.length };
      stored.moveTo(stored.find(moved.buffer, 0, moved.end, nowMs), back, nowMs);
      answers.changeCount++;
      done(null);
    };
    expect(await client.query()).toContain(`"hit":true,"id":"${id}"`);
    expect(api.answerCounts.queryDurations.counts.reduce((sum, count) => sum + count)).toBe(1);
  });

  it("returns a miss, not an error, if the leader's confirmation of that miss times out or fails", async () => {
    api.confirmation = "CLUSTERDOWN no leader";
    expect(await client.query()).toBe('200 {"hit":false}');
    api.resp.replica.confirmRead = () => undefined;
    expect(await client.query()).toBe('200 {"hit":false}');
  });

  it("needs no leader confirmation for a hit, nor for a miss if the read consistency is local", async () => {
    let asked = 0;
    api.resp.replica.confirmRead = () => void asked++;
    await client.insert();
    expect(await client.query()).toContain('"hit":true');
    api.resp.change({ readConsistency: "local" });
    expect(await client.query({ model_id: "x" })).toBe('200 {"hit":false}');
    expect(asked).toBe(0);
  });

  it("confirms hits and misses with the leader if reads are linearizable", async () => {
    api.resp.change({ readConsistency: "linearizable" });
    api.resp.replica.readsNow = () => true;
    const id = await client.insert();
    api.answers.hidden.add(api.answers.byId(id)!);
    expect(await client.query()).toContain('"hit":true');
    api.confirmation = "CLUSTERDOWN no leader";
    expect(await client.query()).toBe('503 {"error":"CLUSTERDOWN no leader"}');
    expect(await client.query({ model_id: "x" })).toBe('503 {"error":"CLUSTERDOWN no leader"}');
  });

  it.each(["lease", "bounded"] as const)(
    "needs no leader confirmation while the node can serve %s reads without one",
    async (level) => {
      await client.insert();
      api.resp.change({ readConsistency: level });
      api.resp.replica.readsNow = () => true;
      api.confirmation = "CLUSTERDOWN no leader";
      expect(await client.query()).toContain('"hit":true');
      expect(await client.query({ model_id: "x" })).toBe('200 {"hit":false}');
      api.resp.replica.readsNow = () => false;
      expect(await client.query()).toBe('503 {"error":"CLUSTERDOWN no leader"}');
    },
  );
});

describe("/insert", () => {
  it("stores an embedding in the packed binary format", async () => {
    const embedding = [0.5, -0.25, 0.3, 0.1];
    const { keyspace, nowMs } = api.resp.replica;
    const model = "packed";
    const id = await client.insert({ embedding, model_id: model });
    expect(await client.query({ embedding, model_id: model, threshold: 1 })).toContain(id);
    const key = Buffer.from(cacheEntryKey({ model, scope: "", conversation: "" }, id));
    const entry = keyspace.find(key, 0, key.length, nowMs);
    expect(keyspace.valueBuffer(entry)[keyspace.valueStart(entry)]).toBe(2);
  });

  it("expires an entry after ttl_seconds", async () => {
    await client.insert({ ttl_seconds: 60 });
    expect(await client.query()).toContain('"hit":true');
    api.resp.replica.nowMs += 60_001;
    expect(await client.query()).toBe(MISS);
  });

  it("refuses an embedding whose dimension differs from the namespace's, and writes nothing", async () => {
    await client.insert();
    const wrong = '400 {"error":"dimension mismatch: expected 2, got 3"}';
    const fields = { embedding: [1, 0, 0] };
    expect(await client.send("POST /insert", newEntry(fields))).toBe(wrong);
    expect(await client.query(fields)).toBe(wrong);
    expect(api.answers.count).toBe(1);
    // Each namespace has its own dimension.
    await client.insert({ ...fields, cache_scope: "other" });
  });

  it("accepts only one of two concurrent inserts with different dimensions into an empty namespace", async () => {
    const { replica } = api.resp;
    replica.autoCommit = false;
    const insert = (embedding: readonly number[]): Promise<string> =>
      client.send("POST /insert", newEntry({ embedding }));
    const inserts = [insert([1, 0]), insert([1, 0, 0])];
    await until(() => replica.pending.length === 2);
    replica.autoCommit = true;
    replica.commit();
    const answers = (await Promise.all(inserts)).toSorted();
    expect(answers).toEqual([
      expect.stringMatching(/^200 /),
      expect.stringMatching(/^400 .*dimension mismatch: expected \d, got \d/),
    ]);
    expect(api.answers.count).toBe(1);
    // The temporary key that marked the namespace's creation has been deleted.
    expect(replica.keyspace.size).toBe(1);
  });

  it.each([
    { ways: ["continues", "continues"], dimensions: [2, 2], statuses: ["200", "200"] },
    { ways: ["continues", "begins"], dimensions: [2, 3], statuses: ["200", "400"] },
    { ways: ["begins", "continues"], dimensions: [3, 2], statuses: ["200", "400"] },
  ])(
    "keeps a single dimension per namespace when two concurrent inserts either still see its last, expired entry (continues) or see it empty (begins): $ways",
    async ({ ways, dimensions, statuses }) => {
      const { replica } = api.resp;
      replica.autoCommit = false;
      const memberOf = vi.spyOn(api.answers, "memberOf");
      const inserts: Promise<string>[] = [];
      for (const [at, way] of ways.entries()) {
        // For "continues", this simulates a node that has not removed the expired entry yet. For "begins", the node sees no entry.
        memberOf.mockReturnValueOnce(way === "begins" ? null : { key: "ended", isLiving: false });
        const embedding = Array<number>(dimensions[at]).fill(1);
        inserts.push(client.send("POST /insert", newEntry({ embedding })));
        await until(() => replica.pending.length > at);
      }
      replica.autoCommit = true;
      replica.commit();
      expect((await Promise.all(inserts)).map((answer) => answer.slice(0, 3))).toEqual(statuses);
      expect(replica.keyspace.size).toBe(statuses.filter((status) => status === "200").length);
      // Each attempt calls `memberOf` once, so two calls prove that neither insert was retried.
      expect(memberOf).toHaveBeenCalledTimes(2);
    },
  );

  it("stores an entry even if the entry that set its namespace's dimension is deleted meanwhile", async () => {
    const { replica } = api.resp;
    const first = await client.insert();
    replica.autoCommit = false;
    const second = client.insert();
    await until(() => replica.pending.length === 1);
    const name = Buffer.from(api.answers.byId(first)!);
    replica.keyspace.remove(name, 0, name.length, replica.nowMs);
    replica.autoCommit = true;
    replica.commit();
    expect(api.answers.byId(await second)).not.toBeNull();
  });

  it("responds with 503 if there is no leader, and with 504 if the outcome of the write is unknown", async () => {
    const insert = (): Promise<string> => client.send("POST /insert", newEntry());
    api.resp.replica.refusal = "CLUSTERDOWN no leader for 10000 ms; the write was not applied";
    expect(await insert()).toMatch(/^503 \{"error":"CLUSTERDOWN /);
    api.resp.replica.refusal = null;
    api.resp.replica.autoCommit = false;
    api.resp.replica.onSubmit = () =>
      setImmediate(() => api.resp.replica.fail("UNKNOWNOUTCOME it may be"));
    expect(await insert()).toBe('504 {"error":"UNKNOWNOUTCOME it may be"}');
  });
});

describe("deleting entries", () => {
  it("responds with LOADING, not 404, while a snapshot replaces the keyspace", async () => {
    api.resp.replica.isCatchingUp = () => true;
    expect(await client.send("DELETE /entry/some")).toMatch(/^503 .*LOADING/);
  });

  it("by ID finds an entry that is not indexed yet, responds with 404 the second time, and refuses a blank ID", async () => {
    const id = await client.insert();
    api.answers.hidden.add(api.answers.byId(id)!);
    expect(await client.send(`DELETE /entry/${id}`)).toBe('200 {"deleted":true}');
    expect(await client.query()).toBe(MISS);
    expect(await client.send(`DELETE /entry/${id}`)).toBe('404 {"error":"entry not found"}');
    expect(await client.send("DELETE /entry/%20")).toBe('400 {"error":"uuid is required"}');
    expect(await client.send("DELETE /entry/")).toBe('400 {"error":"uuid is required"}');
  });

  it("by similarity removes all matches in one namespace, and is audited", async () => {
    const near = [await client.insert(), await client.insert({ embedding: [1, 0.1] })];
    await client.insert({ embedding: [0, 1] });
    await client.insert({ cache_scope: "other" });
    const request = { embedding: [1, 0], threshold: 0.9, model_id: "m" };
    expect(await client.send("POST /admin/invalidate", request)).toBe(
      `200 {"invalidated_count":2,"uuids":${JSON.stringify(near)}}`,
    );
    expect(await client.send("POST /admin/invalidate", request)).toBe(
      '200 {"invalidated_count":0,"uuids":[]}',
    );
    expect(api.answers.count).toBe(2);
    const asked = api.audit.events.filter(({ command }) => command === "POST /admin/invalidate");
    expect(asked).toHaveLength(2);
  });
});

describe("an invalidation of more entries than a single command can delete", () => {
  const request = { embedding: [1, 0], threshold: 0.9, model_id: "m" };
  const count = DELETED_AT_ONCE_MAX + 1;

  beforeEach(() => {
    const { keyspace, nowMs } = api.resp.replica;
    const value = replyBytes([1, 0]);
    for (let id = 0; id < count; id++) {
      const key = Buffer.from(cacheEntryKey({ model: "m", scope: "", conversation: "" }, `${id}`));
      keyspace.setString(
        { buffer: key, start: 0, end: key.length },
        { buffer: value, start: 0, end: value.length },
        { expireAtMs: 0, nowMs },
      );
    }
  });

  it("deletes all the entries before it responds", async () => {
    const answer = await client.send("POST /admin/invalidate", request);
    expect(answer).toContain(`200 {"invalidated_count":${count},`);
    expect(api.answers.count).toBe(0);
  });

  it("extends its connection's idle timeout", async () => {
    const timeouts = vi.spyOn(Socket.prototype, "setTimeout");
    await client.send("POST /admin/invalidate", request);
    expect(timeouts).toHaveBeenCalledWith(3_600_000);
    timeouts.mockRestore();
  });

  it("reports the number of deleted entries if it fails midway, and deletes the rest on a retry", async () => {
    const { replica } = api.resp;
    replica.onSubmit = () => {
      replica.refusal = "CLUSTERDOWN no leader";
    };
    expect(await client.send("POST /admin/invalidate", request)).toBe(
      `503 {"error":"${DELETED_AT_ONCE_MAX} entries were deleted; repeat the request to delete ` +
        'the rest: CLUSTERDOWN no leader"}',
    );
    expect(api.answers.count).toBe(1);
    replica.onSubmit = () => undefined;
    replica.refusal = null;
    expect(await client.send("POST /admin/invalidate", request)).toContain(
      '"invalidated_count":1,',
    );
  });
});

describe("/admin/entry-stats", () => {
  it("lists the most frequently served entries", async () => {
    const long = "0123456789".repeat(6);
    const often = await client.insert({ query_text: long });
    const once = await client.insert({ embedding: [0, 1], query_text: "short" });
    await client.insert({ cache_scope: "s", conversation_id: "c" });
    for (let count = 0; count < 3; count++) await client.query();
    await client.query({ embedding: [0, 1] });
    const [status, answer] = await api.ask("/admin/entry-stats");
    const last_accessed_at = Math.floor(api.resp.clock.time / 1000);
    const about = (uuid: string, access_count: number, query_text_preview: string): object => ({
      uuid,
      access_count,
      last_accessed_at,
      query_text_preview,
    });
    const top = [about(often, 3, `${long.slice(0, 50)}...`), about(once, 1, "short")];
    expect([status, answer]).toEqual([
      200,
      { namespaces: { m: { top_entries: top }, "m::s::conv_c": { top_entries: [] } } },
    ]);
  });
});
