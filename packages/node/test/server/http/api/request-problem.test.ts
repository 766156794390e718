/** Tests requests with typical human mistakes: misspelt fields, invalid JSON and decomposed accents. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { z } from "zod";
import { spellingProblem } from "../../../../src/server/http/api/request-problem.ts";
import { jsonErrorPosition } from "../../../../src/server/http/api/json-error.ts";
import { ROUTES } from "../../../../src/server/http/api/routes.ts";
import { SemanticCacheClient } from "../semantic-cache/cache-client.ts";
import { ApiFixture } from "./api-fixture.ts";

let client: SemanticCacheClient;
beforeAll(async () => {
  client = new SemanticCacheClient(await ApiFixture.open());
});
afterAll(() => client.api.close());

it("a documented field that is sent in upper case gets an error with the correct spelling", () => {
  const schemas = ROUTES.flatMap(({ query, body, bodyByHand }) => [
    query,
    body,
    bodyByHand?.schema,
  ]);
  for (const schema of schemas.filter((each) => each !== undefined)) {
    const names = Object.keys(z.toJSONSchema(schema, { io: "input" }).properties ?? {});
    expect(names).not.toEqual([]);
    for (const name of names) {
      const problem = spellingProblem(schema, { [name.toUpperCase()]: 1 }, 400);
      expect(problem?.message).toBe(`${name.toUpperCase()}: has to be spelled ${name}`);
    }
  }
});

it("routes that have a schema report misspelt fields and JSON syntax errors", async () => {
  expect(await client.send("POST /admin/log-level", { Level: "debug" })).toBe(
    '400 {"error":"Level: has to be spelled level"}',
  );
  expect(await client.send("GET /admin/entry-stats?Local=true")).toBe(
    '400 {"error":"Local: has to be spelled local"}',
  );
  expect(await client.send("POST /admin/log-level", '{"level": debug}')).toBe(
    '400 {"error":"the body is not JSON (line 1, column 11)"}',
  );
});

it.each([
  ["", 1],
  ["{'a':1}", 2],
  ['{"a":1,}', 8],
  ['{"a" 1}', 6],
  ["[1,]", 4],
  ["[1}", 3],
  ["[01]", 3],
  ['["a\\x"]', 4],
  ['["a\t"]', 4],
  ["{} x", 4],
])("the JSON syntax error in %j is reported in column %i", (text, column) => {
  expect(jsonErrorPosition(text)).toBe(`line 1, column ${column}`);
});

it("JSON syntax errors are located even after deep nesting or in a very long string", () => {
  expect(jsonErrorPosition("[".repeat(200_000))).toBe("line 1, column 200001");
  expect(jsonErrorPosition(`"${"\\n".repeat(1_000_000)}`)).toBe("line 1, column 2000002");
});

it("the JSON syntax check agrees with JSON.parse on validity after any single character is changed", () => {
  const json = '{"a": [1.5e3, -0, {}, [], null], "b\\u00e9\\n": {"c": true}}';
  const isValid = (text: string): boolean => {
    try {
      return JSON.parse(text) !== undefined;
    } catch {
      return false;
    }
  };
  for (let at = 0; at <= json.length; at++) {
    for (const character of ["", ...'{}[]:,"\\ 0e-\né'.split("")]) {
      const text = json.slice(0, at) + character + json.slice(at + 1);
      expect(jsonErrorPosition(text) === null, text).toBe(isValid(text));
    }
  }
});

it.each([
  ["NFC", "NFD"],
  ["NFD", "NFC"],
])(
  "a question that is stored in Unicode form %s and asked in form %s is an exact match",
  async (stored, asked) => {
    const text = "Où est l'École?";
    await client.insert({ cache_scope: stored, query_text: text.normalize(stored) });
    const fields = { cache_scope: stored, query_text: text.normalize(asked), embedding: [0, 1] };
    expect(await client.query(fields)).toContain('"exact_match":true');
  },
);
