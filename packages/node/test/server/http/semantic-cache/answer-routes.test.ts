/** The routes for answers of language models say what ferrocache says, and do right where that does not. */
import { Socket } from "node:net";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { cacheEntryKey } from "../../../../src/search/semantic-cache/cache-namespace.ts";
import { SemanticCacheError } from "../../../../src/search/semantic-cache/errors.ts";
import { DELETED_AT_ONCE_MAX } from "../../../../src/server/http/semantic-cache/cache-service.ts";
import { replyBytes } from "../../../search/semantic-cache/indexed-cache.ts";
import { until } from "../../redis/support/until.ts";
import { ApiFixture } from "../api/api-fixture.ts";
import { SemanticCacheClient, newAnswer } from "./cache-client.ts";

const MISS = '200 {"hit":false}';

let room: ApiFixture;
let client: SemanticCacheClient;
beforeEach(async () => {
  room = await ApiFixture.open();
  client = new SemanticCacheClient(room);
});
afterEach(() => room.close());

function hit(id: string, more: string, response = "Within 30 days."): string {
  return `200 {"hit":true,"id":"${id}","response":"${response}",${more}}`;
}

describe("/query", () => {
  it("finds what is similar enough, and says how similar", async () => {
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

  it("finds the same text whatever the embedding, but for blanks and capitals", async () => {
    const id = await client.insert();
    const same = { embedding: [0, 1, 0], query_text: " how do  I return IT? " };
    expect(await client.query(same)).toBe(hit(id, '"similarity":1,"exact_match":true'));
    expect(await client.query({ embedding: [0, 1], query_text: "  " })).toBe(MISS);
  });

  it("gives no near answer for one of the same text that is still being taken in", async () => {
    await client.insert({ query_text: "Is it waterproof?" });
    const id = await client.insert({ embedding: [0, 1] });
    room.answers.hidden.add(cacheEntryKey({ model: "m", scope: "", conversation: "" }, id));
    expect(await client.query({ query_text: "How do I return it?" })).toBe(
      hit(id, '"similarity":1,"exact_match":true'),
    );
  });

  it("gives no near answer for one of the same text that a node which has just started applies meanwhile", async () => {
    await client.insert({ query_text: "Is it waterproof?" });
    const id = await client.insert({ embedding: [0, 1] });
    const { answers } = room;
    const key = answers.byId(id)!;
    answers.ready = () => Promise.resolve();
    answers.hidden.add(key);
    room.resp.replica.isCatchingUp = () => answers.hidden.size > 0;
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

  it("gives what it knows to the same text while it is still reading, and finds no meaning yet", async () => {
    await client.insert({ response: "known" });
    const late = new SemanticCacheError("STILL_READING", "this node is still reading its answers");
    room.answers.ready = () => Promise.reject(late);
    const same = { query_text: "how do I return it?" };
    expect(await client.query(same)).toContain('"response":"known"');
    const refused = '503 {"error":"this node is still reading its answers"}';
    expect(await client.query({ query_text: "Something else?" })).toBe(refused);
  });

  it("gives the newest answer to the same text", async () => {
    for (const response of ["old", "older still", "new"]) await client.insert({ response });
    expect(await client.query({ query_text: "How do I return it?" })).toContain('"response":"new"');
  });

  it("gives the one before when the newest ends while it is asked for", async () => {
    await client.insert({ query_text: "Is it waterproof?", response: "near" });
    await client.insert({ embedding: [0, 1], response: "old" });
    const newest = await client.insert({ embedding: [0, 1] });
    const found = room.answers.toQuestion.bind(room.answers);
    const keys = [room.answers.byId(newest)!];
    room.answers.toQuestion = (place, question) => keys.pop() ?? found(place, question);
    await client.send(`DELETE /entry/${newest}`);
    const answer = await client.query({ query_text: "How do I return it?" });
    expect(answer).toContain('"response":"old","similarity":1,"exact_match":true');
  });

  it("looks into the conversation first, then into its scope, and never elsewhere", async () => {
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
    // Blanks are no name.
    expect(await client.query({ cache_scope: " ", conversation_id: "" })).toContain('"of all"');
  });

  it("takes no name for another place, however it is glued", async () => {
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

  it("passes by an answer that was deleted since the index was asked", async () => {
    const gone = await client.insert({ embedding: [1, 0.1], response: "gone" });
    const left = await client.insert({ embedding: [1, 0.2], response: "left" });
    const { answers } = room;
    const nearest = answers.nearest.bind(answers);
    answers.nearest = async (...asked) => {
      const found = await nearest(...asked);
      await client.send(`DELETE /entry/${gone}`);
      return found;
    };
    expect(await client.query({ embedding: [1, 0] })).toContain(`"id":"${left}"`);
  });

  it("answers a stream as events, part by part", async () => {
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

  it("looks again for what has come while it asked the leader, and counts one query", async () => {
    const id = await client.insert();
    const { answers, resp } = room;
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
    expect(room.answerCounts.queryDurations.counts.reduce((sum, count) => sum + count)).toBe(1);
  });

  it("says that there is nothing when the leader is late, or refuses", async () => {
    room.confirmation = "CLUSTERDOWN no leader";
    expect(await client.query()).toBe('200 {"hit":false}');
    room.resp.replica.confirmRead = () => undefined;
    expect(await client.query()).toBe('200 {"hit":false}');
  });

  it("asks no leader for a hit, nor where reads are local", async () => {
    let asked = 0;
    room.resp.replica.confirmRead = () => void asked++;
    await client.insert();
    expect(await client.query()).toContain('"hit":true');
    room.resp.change({ readConsistency: "local" });
    expect(await client.query({ model_id: "x" })).toBe('200 {"hit":false}');
    expect(asked).toBe(0);
  });

  it("asks the leader before a hit and before a miss, where reads are linearizable", async () => {
    room.resp.change({ readConsistency: "linearizable" });
    room.resp.replica.readsNow = () => true;
    const id = await client.insert();
    room.answers.hidden.add(room.answers.byId(id)!);
    expect(await client.query()).toContain('"hit":true');
    room.confirmation = "CLUSTERDOWN no leader";
    expect(await client.query()).toBe('503 {"error":"CLUSTERDOWN no leader"}');
    expect(await client.query({ model_id: "x" })).toBe('503 {"error":"CLUSTERDOWN no leader"}');
  });

  it.each(["lease", "bounded"] as const)(
    "asks no leader while %s reads need none",
    async (level) => {
      await client.insert();
      room.resp.change({ readConsistency: level });
      room.resp.replica.readsNow = () => true;
      room.confirmation = "CLUSTERDOWN no leader";
      expect(await client.query()).toContain('"hit":true');
      expect(await client.query({ model_id: "x" })).toBe('200 {"hit":false}');
      room.resp.replica.readsNow = () => false;
      expect(await client.query()).toBe('503 {"error":"CLUSTERDOWN no leader"}');
    },
  );
});

describe("/insert", () => {
  it("packs embeddings", async () => {
    const embedding = [0.5, -0.25, 0.3, 0.1];
    const { keyspace, nowMs } = room.resp.replica;
    const model = "packed";
    const id = await client.insert({ embedding, model_id: model });
    expect(await client.query({ embedding, model_id: model, threshold: 1 })).toContain(id);
    const key = Buffer.from(cacheEntryKey({ model, scope: "", conversation: "" }, id));
    const entry = keyspace.find(key, 0, key.length, nowMs);
    expect(keyspace.valueBuffer(entry)[keyspace.valueStart(entry)]).toBe(2);
  });

  it("gives what is to expire its time", async () => {
    await client.insert({ ttl_seconds: 60 });
    expect(await client.query()).toContain('"hit":true');
    room.resp.replica.nowMs += 60_001;
    expect(await client.query()).toBe(MISS);
  });

  it("refuses another number of dimensions and writes nothing", async () => {
    await client.insert();
    const wrong = '400 {"error":"dimension mismatch: expected 2, got 3"}';
    const fields = { embedding: [1, 0, 0] };
    expect(await client.send("POST /insert", newAnswer(fields))).toBe(wrong);
    expect(await client.query(fields)).toBe(wrong);
    expect(room.answers.count).toBe(1);
    // Another place has dimensions of its own.
    await client.insert({ ...fields, cache_scope: "other" });
  });

  it("agrees on the dimensions of a place that two begin at once", async () => {
    const { replica } = room.resp;
    replica.autoCommit = false;
    const insert = (embedding: readonly number[]): Promise<string> =>
      client.send("POST /insert", newAnswer({ embedding }));
    const inserts = [insert([1, 0]), insert([1, 0, 0])];
    await until(() => replica.pending.length === 2);
    replica.autoCommit = true;
    replica.commit();
    const answers = (await Promise.all(inserts)).toSorted();
    expect(answers).toEqual([
      expect.stringMatching(/^200 /),
      expect.stringMatching(/^400 .*dimension mismatch: expected \d, got \d/),
    ]);
    expect(room.answers.count).toBe(1);
    // What marked the place as begun is no key that stays.
    expect(replica.keyspace.size).toBe(1);
  });

  it.each([
    { ways: ["continues", "continues"], dimensions: [2, 2], statuses: ["200", "200"] },
    { ways: ["continues", "begins"], dimensions: [2, 3], statuses: ["200", "400"] },
    { ways: ["begins", "continues"], dimensions: [3, 2], statuses: ["200", "400"] },
  ])(
    "agrees on a place whose last answer has ended: $ways",
    async ({ ways, dimensions, statuses }) => {
      const { replica } = room.resp;
      replica.autoCommit = false;
      const memberOf = vi.spyOn(room.answers, "memberOf");
      const inserts: Promise<string>[] = [];
      for (const [at, way] of ways.entries()) {
        // As at a node that has not removed it yet.
        memberOf.mockReturnValueOnce(way === "begins" ? null : { key: "ended", isLiving: false });
        const embedding = Array<number>(dimensions[at]).fill(1);
        inserts.push(client.send("POST /insert", newAnswer({ embedding })));
        await until(() => replica.pending.length > at);
      }
      replica.autoCommit = true;
      replica.commit();
      expect((await Promise.all(inserts)).map((answer) => answer.slice(0, 3))).toEqual(statuses);
      expect(replica.keyspace.size).toBe(statuses.filter((status) => status === "200").length);
      // None was sent twice.
      expect(memberOf).toHaveBeenCalledTimes(2);
    },
  );

  it("keeps an answer whose place has lost the one that it went by", async () => {
    const { replica } = room.resp;
    const first = await client.insert();
    replica.autoCommit = false;
    const second = client.insert();
    await until(() => replica.pending.length === 1);
    const name = Buffer.from(room.answers.byId(first)!);
    replica.keyspace.remove(name, 0, name.length, replica.nowMs);
    replica.autoCommit = true;
    replica.commit();
    expect(room.answers.byId(await second)).not.toBeNull();
  });

  it("says so when nobody can agree, or it is not known whether they did", async () => {
    const insert = (): Promise<string> => client.send("POST /insert", newAnswer());
    room.resp.replica.refusal = "CLUSTERDOWN no leader for 10000 ms; the write was not applied";
    expect(await insert()).toMatch(/^503 \{"error":"CLUSTERDOWN /);
    room.resp.replica.refusal = null;
    room.resp.replica.autoCommit = false;
    room.resp.replica.onSubmit = () =>
      setImmediate(() => room.resp.replica.fail("UNKNOWNOUTCOME it may be"));
    expect(await insert()).toBe('504 {"error":"UNKNOWNOUTCOME it may be"}');
  });
});

describe("deleting", () => {
  it("does not say that there is nothing when the keys have just made room for a snapshot", async () => {
    room.resp.replica.isCatchingUp = () => true;
    expect(await client.send("DELETE /entry/some")).toMatch(/^503 .*LOADING/);
  });

  it("by id works for what another node has taken in a moment ago, and once", async () => {
    const id = await client.insert();
    room.answers.hidden.add(room.answers.byId(id)!);
    expect(await client.send(`DELETE /entry/${id}`)).toBe('200 {"deleted":true}');
    expect(await client.query()).toBe(MISS);
    expect(await client.send(`DELETE /entry/${id}`)).toBe('404 {"error":"entry not found"}');
    expect(await client.send("DELETE /entry/%20")).toBe('400 {"error":"uuid is required"}');
    expect(await client.send("DELETE /entry/")).toBe('400 {"error":"uuid is required"}');
  });

  it("by meaning takes all of one place that are so similar, and is in the trail", async () => {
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
    expect(room.answers.count).toBe(2);
    const asked = room.audit.events.filter(({ command }) => command === "POST /admin/invalidate");
    expect(asked).toHaveLength(2);
  });
});

describe("an invalidation of more answers than one command deletes", () => {
  const request = { embedding: [1, 0], threshold: 0.9, model_id: "m" };
  const count = DELETED_AT_ONCE_MAX + 1;

  beforeEach(() => {
    const { keyspace, nowMs } = room.resp.replica;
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

  it("has deleted all of them when it answers", async () => {
    const answer = await client.send("POST /admin/invalidate", request);
    expect(answer).toContain(`200 {"invalidated_count":${count},`);
    expect(room.answers.count).toBe(0);
  });

  it("keeps its connection for longer than an idle one is kept", async () => {
    const timeouts = vi.spyOn(Socket.prototype, "setTimeout");
    await client.send("POST /admin/invalidate", request);
    expect(timeouts).toHaveBeenCalledWith(3_600_000);
    timeouts.mockRestore();
  });

  it("says how many are gone when it could not go on, and goes on when it is asked again", async () => {
    const { replica } = room.resp;
    replica.onSubmit = () => {
      replica.refusal = "CLUSTERDOWN no leader";
    };
    expect(await client.send("POST /admin/invalidate", request)).toBe(
      `503 {"error":"${DELETED_AT_ONCE_MAX} entries were deleted; repeat the request to delete ` +
        'the rest: CLUSTERDOWN no leader"}',
    );
    expect(room.answers.count).toBe(1);
    replica.onSubmit = () => undefined;
    replica.refusal = null;
    expect(await client.send("POST /admin/invalidate", request)).toContain(
      '"invalidated_count":1,',
    );
  });
});

describe("/admin/entry-stats", () => {
  it("lists what was given most", async () => {
    const long = "0123456789".repeat(6);
    const often = await client.insert({ query_text: long });
    const once = await client.insert({ embedding: [0, 1], query_text: "short" });
    await client.insert({ cache_scope: "s", conversation_id: "c" });
    for (let count = 0; count < 3; count++) await client.query();
    await client.query({ embedding: [0, 1] });
    const [status, answer] = await room.ask("/admin/entry-stats");
    const last_accessed_at = Math.floor(room.resp.clock.time / 1000);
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
