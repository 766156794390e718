/**
 * Tests that the `local` query parameter does not change the responses to /query and /insert in the semantic cache's HTTP API (the
 * ferrocache API).
 */
import { once } from "node:events";
import { connect } from "node:net";
import { afterAll, beforeAll, expect, it } from "vitest";
import { HTTP_LIMITS } from "../../../../src/server/http/limits.ts";
import { newEntry, question, type Fields } from "../semantic-cache/cache-client.ts";
import { ApiFixture } from "./api-fixture.ts";

const TOKEN = "token-of-the-test-0123456789";
const READER = "token-of-a-reader-0123456789";
const JSON_TYPE = { "content-type": "application/json" };

let api: ApiFixture;
beforeAll(async () => {
  api = await ApiFixture.open({ authToken: TOKEN });
});
afterAll(() => api.close());

interface Received {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

async function post(
  path: string,
  body: string,
  headers: Readonly<Record<string, string>>,
  token = TOKEN,
): Promise<Received> {
  const answer = await api.fetch(path, { method: "POST", token, headers, body });
  const { date: _, ...others } = Object.fromEntries(answer.headers);
  return { status: answer.status, headers: others, body: await answer.text() };
}

/** Sends the request with and without `?local=false`, and checks that the responses are equal except for IDs. */
async function both(
  path: string,
  fields: Fields | string,
  headers: Readonly<Record<string, string>> = JSON_TYPE,
  token = TOKEN,
): Promise<Received> {
  const body = typeof fields === "string" ? fields : JSON.stringify(fields);
  const plain = await post(path, body, headers, token);
  const usual = await post(`${path}?local=false`, body, headers, token);
  const id = /"id":"[\da-f-]{36}"/;
  expect(plain).toEqual({
    ...usual,
    body: usual.body.replace(id, id.exec(plain.body)?.[0] ?? ""),
  });
  return plain;
}

it("responses and their headers are the same with and without a query string", async () => {
  expect((await both("/query", question())).body).toBe('{"hit":false}');
  expect((await both("/insert", newEntry({ response: "Müller 🙂" }))).status).toBe(200);
  expect((await both("/query", question())).body).toContain("Müller 🙂");
  const streamed = await both("/query", question({ stream: true }));
  expect(streamed.headers["content-type"]).toContain("event-stream");
  const named = { "content-type": "application/json; charset=utf-8" };
  expect((await both("/query", question(), named)).status).toBe(200);
});

it("errors are the same with and without a query string", async () => {
  expect((await both("/query", question({ threshold: 2 }))).status).toBe(400);
  expect((await both("/query", {})).status).toBe(422);
  expect((await both("/query", "null")).status).toBe(422);
  expect((await both("/query", '{"embedding":[1,')).body).toBe(
    '{"error":"the body is not JSON (line 1, column 17)"}',
  );
  expect((await both("/query", "")).status).toBe(422);
  expect((await both("/query", question(), { "content-type": "text/plain" })).status).toBe(415);
  const large = "x".repeat(HTTP_LIMITS.cacheBodyBytesMax);
  expect((await both("/insert", newEntry({ more: large }))).status).toBe(413);
  const unauthorized = await both("/query", question(), JSON_TYPE, READER);
  expect(unauthorized).toMatchObject({ status: 401, headers: { connection: "close" } });
  const page = { ...JSON_TYPE, origin: "http://elsewhere.example" };
  expect((await both("/query", question(), page)).status).toBe(403);
  expect(api.warnings).toEqual([]);
});

it("an internal error is logged, and its details are not sent to the client", async () => {
  const { answers } = api;
  const nearest = answers.nearest.bind(answers);
  answers.nearest = () => Promise.reject(new Error("broken"));
  expect(await both("/query", question())).toMatchObject({
    status: 500,
    body: '{"error":"internal error"}',
  });
  answers.nearest = nearest;
  expect(api.warnings.splice(0)).toEqual(["Error: broken", "Error: broken"]);
});

it("one connection serves pipelined requests with and without a query string, even if they arrive in 50-byte fragments", async () => {
  const socket = connect(api.port, "127.0.0.1");
  await once(socket, "connect");
  let received = "";
  socket.on("data", (bytes: Buffer) => (received += bytes.toString()));
  const body = JSON.stringify(question({ model_id: "nobody" }));
  const requests = ["/query", "/query?local=true", "/query"].map(
    (path) =>
      `POST ${path} HTTP/1.1\r\nhost: localhost\r\nauthorization: Bearer ${TOKEN}\r\n` +
      `content-type: application/json\r\ncontent-length: ${body.length}\r\n\r\n${body}`,
  );
  const bytes = Buffer.from(requests.join(""));
  for (let at = 0; at < bytes.length; at += 50) {
    socket.write(bytes.subarray(at, at + 50));
    await new Promise((resolve) => setImmediate(resolve));
  }
  while (received.split('{"hit":false}').length < 4) await once(socket, "data");
  socket.destroy();
  expect(received.match(/HTTP\/1\.1 200 OK/g)).toHaveLength(3);
});

it("a body may arrive in one-byte chunks, up to its route's size limit", async () => {
  const send = async (path: string, body: string): Promise<string> => {
    const socket = connect(api.port, "127.0.0.1");
    socket.write(
      `POST ${path} HTTP/1.1\r\nhost: localhost\r\nauthorization: Bearer ${TOKEN}\r\nconnection: close\r\n` +
        "content-type: application/json\r\ntransfer-encoding: chunked\r\n\r\n" +
        `${body.replaceAll(/./g, "1\r\n$&\r\n")}0\r\n\r\n`,
    );
    const [answer] = (await once(socket, "data")) as [Buffer];
    socket.destroy();
    return answer.toString();
  };
  const padded = JSON.stringify(question({ model_id: "nobody" })).padStart(3000);
  expect(await send("/query", padded)).toMatch(/^HTTP\/1\.1 200 .*\{"hit":false\}$/s);
  const tooLong = "{}".padStart(HTTP_LIMITS.bodyBytesMax + 1);
  expect(await send("/admin/log-level", tooLong)).toMatch(
    /^HTTP\/1\.1 413 .*more than 1024 bytes/s,
  );
});
