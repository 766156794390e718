/**
 * Tests that the semantic cache's HTTP API refuses invalid input with the same errors, in the same order, as ferrocache, the server
 * whose API it implements.
 */
import { connect } from "node:net";
import { gzipSync } from "node:zlib";
import { once } from "node:events";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { cacheEntryKey } from "../../../../src/search/semantic-cache/cache-namespace.ts";
import {
  RESPONSE_BYTES_MAX,
  NAME_BYTES_MAX,
} from "../../../../src/server/http/semantic-cache/cache-requests.ts";
import { HTTP_LIMITS } from "../../../../src/server/http/limits.ts";
import { ApiFixture } from "../api/api-fixture.ts";
import { SemanticCacheClient, newEntry, question, type Fields } from "./cache-client.ts";

let api: ApiFixture;
let client: SemanticCacheClient;
beforeAll(async () => {
  api = await ApiFixture.open();
  client = new SemanticCacheClient(api);
});
afterAll(() => api.close());

const ROUTES = [
  ["POST /insert", newEntry()],
  ["POST /query", question()],
  ["POST /admin/invalidate", question()],
] as const;

function error(status: number, text: string): string {
  return `${status} {"error":${JSON.stringify(text)}}`;
}

describe.each(ROUTES)("%s", (path, good) => {
  const send = (fields: Fields): Promise<string> => client.send(path, { ...good, ...fields });

  it("refuses a large body with too many lists, objects or fields, not counting those inside strings", async () => {
    const { bodyStructuresMax: count, uncountedBodyBytesMax } = HTTP_LIMITS;
    const padding = `\\"${"[{:".repeat(uncountedBodyBytesMax)}`;
    const many = (one: unknown, length: number): unknown[] => Array.from({ length }, () => one);
    for (const other of [many([], count), many({ a: 1 }, count / 2)]) {
      expect(await send({ padding, other })).toBe(
        error(400, `the body has more than ${count} lists, objects and fields`),
      );
    }
    expect(await send({ padding, other: many([], count - 20), embedding: 1 })).toMatch(/^422 /);
  });

  it("refuses invalid JSON, a non-object and a missing body", async () => {
    expect(await client.send(path, '{"embedding":[0.125,\n0.25], "stream":True}')).toBe(
      error(400, "the body is not JSON (line 2, column 17)"),
    );
    expect(await client.send(path, '{"embedding":[1, NaN]}')).toBe(
      error(400, "the body is not JSON, which has no NaN (line 1, column 18)"),
    );
    expect(await client.send(path, "[]")).toMatch(/^422 /);
    expect(await client.send(path, "null")).toMatch(/^422 /);
    expect(await client.send(path)).toMatch(/^4(00|15|22) /);
    expect(await client.send(path, "{}", { "content-type": "text/plain" })).toMatch(/^415 /);
  });

  it("accepts UTF-8 with or without a byte order mark, and no other encoding", async () => {
    const json = JSON.stringify({ ...good, cache_scope: "café" });
    expect(await client.send(path, `\u{feff}${json}`)).toMatch(/^200 /);
    const ascii = JSON.stringify(good);
    const others = [
      Buffer.from(json, "latin1"),
      Buffer.from(`\u{feff}${ascii}`, "utf16le"),
      Buffer.from(ascii, "utf16le"),
      Buffer.from(ascii, "utf16le").swap16(),
      gzipSync(ascii),
    ];
    for (const other of others) {
      expect(await client.send(path, other)).toBe(
        error(400, "the body has to be JSON in UTF-8, not compressed"),
      );
    }
  });

  it("refuses a missing field or one of the wrong type", async () => {
    const names = Object.keys(good).filter((name) => name !== "model_id");
    for (const name of names) {
      expect(await send({ [name]: undefined }), name).toMatch(/^422 /);
      expect(await send({ [name]: null }), name).toMatch(/^422 /);
      expect(await send({ [name]: { a: 1 } }), name).toMatch(/^422 /);
    }
    for (const embedding of [["1", 2], [null, 1], [[1], 2], "1,2"]) {
      expect(await send({ embedding })).toMatch(/^422 .*embedding/);
    }
    expect(await send({ model_id: 5 })).toMatch(/^422 /);
    expect(await send({ cache_scope: 5 })).toMatch(/^422 /);
  });

  it("reports a missing embedding as a required field", async () => {
    expect(await send({ embedding: undefined })).toBe(error(422, "embedding: is required"));
  });

  it("refuses a misspelling of the field name cache_scope, and accepts other unknown fields", async () => {
    for (const name of [
      "cacheScope",
      "cache-scope",
      "CACHE_SCOPE",
      "cache scope",
      "cache_scope ",
    ]) {
      const refusal = error(422, `${name}: has to be spelled cache_scope`);
      expect(await send({ [name]: "A" })).toBe(refusal);
      expect(await client.send(`${path}?local=true`, { ...good, [name]: "A" })).toBe(refusal);
    }
    expect(await send({ cache_scope: "café", trace_id: 1, constructor: 2 })).toMatch(/^200 /);
  });

  it("validates the embedding before the model", async () => {
    const empty = error(400, "embedding must not be empty");
    expect(await send({ embedding: [], model_id: "" })).toBe(empty);
    const long = Array<number>(5000).fill(1);
    expect(await send({ embedding: long, model_id: "" })).toBe(
      error(400, "embedding dimension 5000 exceeds max 4096"),
    );
    for (const model_id of [undefined, "", "  "]) {
      expect(await send({ model_id })).toBe(error(400, "model_id is required"));
    }
  });

  it("refuses an embedding that is all zeros or overflows 32-bit floats", async () => {
    expect(await send({ embedding: [0, 0] })).toBe(error(400, "embedding must not be all zeros"));
    expect(await send({ embedding: [1e-60, 0] })).toMatch(/^400 .*zeros/);
    expect(await send({ embedding: [1, 1e39] })).toMatch(/^400 .*32 bits/);
  });

  it("refuses a model, scope or conversation name that has a lone surrogate or is too long", async () => {
    expect(await send({ model_id: "\ud83d" })).toMatch(/^400 .*surrogate/);
    expect(await send({ cache_scope: "a\udc00" })).toMatch(/^400 .*surrogate/);
    const longest = "é".repeat(NAME_BYTES_MAX / 2);
    expect(await send({ conversation_id: `${longest}a` })).toMatch(/^400 .*bytes/);
  });

  it("refuses a body that is too large", async () => {
    const body = JSON.stringify({ ...good, more: "x".repeat(HTTP_LIMITS.cacheBodyBytesMax) });
    expect(await client.send(path, body)).toBe(
      error(413, `the body has more than ${HTTP_LIMITS.cacheBodyBytesMax} bytes`),
    );
  });
});

it.each(["POST /query", "POST /admin/invalidate"])(
  "%s requires a threshold from 0 to 1",
  async (path) => {
    for (const threshold of [1.5, -0.1, 2]) {
      expect(await client.send(path, question({ threshold }))).toBe(
        error(400, `threshold ${threshold} out of range [0.0, 1.0]`),
      );
    }
    expect(await client.send(path, question({ threshold: 0 }))).toMatch(/^200 /);
  },
);

describe("/insert", () => {
  const send = (fields: Fields): Promise<string> => client.send("POST /insert", newEntry(fields));

  it("limits the size of the cached response in bytes, not characters", async () => {
    const half = "é".repeat(RESPONSE_BYTES_MAX / 2);
    expect(await send({ response: `${half}a` })).toBe(
      error(400, `response size ${RESPONSE_BYTES_MAX + 1} exceeds max ${RESPONSE_BYTES_MAX}`),
    );
    const id = await client.insert({ response: half, cache_scope: "long" });
    expect(await client.query({ cache_scope: "long" })).toContain(`"${half}"`);
    expect(await client.send(`DELETE /entry/${id}`)).toMatch(/^200 /);
  });

  it("requires ttl_seconds, tokens and latency_ms to be unsigned 32-bit integers, and parts to be strings that concatenate to the response", async () => {
    for (const name of ["ttl_seconds", "tokens", "latency_ms"]) {
      for (const wrong of [-1, 1.5, "5", 2 ** 32]) {
        expect(await send({ [name]: wrong }), name).toMatch(/^422 /);
      }
    }
    expect(await send({ response: "ab", parts: ["a"] })).toMatch(/^400 .*parts/);
    expect(await send({ response: "ab", parts: ["a", 5] })).toMatch(
      /^422 .*parts: has to be a string/,
    );
    expect(await send({ response: "🙂", parts: ["\ud83d", "\ude42"] })).toMatch(/^400 .*surrogate/);
  });

  it("accepts any characters in model, scope and conversation names, and gives each name its own namespace", async () => {
    const names = [
      "a:b",
      ":",
      "::",
      "a b",
      " a",
      "a ",
      "🙂",
      "*",
      "[a-z]*",
      "%3A",
      "a\0b",
      "é",
      "e\u0301",
      "__proto__",
    ];
    for (const name of names) {
      const place = { model_id: name, cache_scope: name, conversation_id: name };
      await client.insert({ ...place, response: name });
      expect(await client.query(place)).toContain(`"response":${JSON.stringify(name)}`);
      const key = cacheEntryKey({ model: name, scope: name, conversation: name }, "");
      expect(key.split(":")).toHaveLength(5);
    }
    expect(api.answers.places()).toHaveLength(names.length);
    const [, stats] = await api.ask("/admin/entry-stats");
    expect(Object.keys((stats as { namespaces: object }).namespaces)).toHaveLength(names.length);
  });
});

it("an insert whose client disconnects in the middle of the body stores nothing", async () => {
  const before = api.answers.count;
  const socket = connect(api.port, "127.0.0.1");
  await once(socket, "connect");
  const head = "POST /insert HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\n";
  socket.write(`${head}content-length: 500\r\n\r\n{"embedding":[1`);
  await new Promise((resolve) => setTimeout(resolve, 20));
  socket.destroy();
  expect(await client.query({ model_id: "still there" })).toBe('200 {"hit":false}');
  expect(api.answers.count).toBe(before);
});
