/** Every operation in the node's OpenAPI document responds as documented, to valid and invalid requests. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { z } from "zod";
import { parseConfig } from "../../../../src/config/index.ts";
import { startNode, type NodeHandle } from "../../../../src/app/startup/start-node.ts";

const TOKEN = "a-token-that-only-this-test-has";
/** These tokens are used in rotation, so that the tests stay below the rate limit per token. */
const TOKENS = [TOKEN, `${TOKEN}-2`, `${TOKEN}-3`, `${TOKEN}-4`];
let asked = 0;

type Schema = Parameters<typeof z.fromJSONSchema>[0];
type Content = Readonly<Record<string, { readonly schema: Schema }>>;
interface HttpResponse {
  readonly $ref?: string;
  readonly content?: Content;
}
interface Operation {
  readonly security?: unknown;
  readonly parameters?: readonly {
    readonly name: string;
    readonly in: "path" | "query";
    readonly schema: { readonly maximum?: number; readonly maxLength?: number };
  }[];
  readonly requestBody?: { readonly required: boolean; readonly content: Content };
  readonly responses: Readonly<Record<string, HttpResponse>>;
}
interface Document {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: { readonly responses: Readonly<Record<string, HttpResponse>> };
}

let directory: string;
let tokenFile: string;
let node: NodeHandle;
let document: Document;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "ferrite-http-"));
  tokenFile = join(directory, "http-tokens");
  const lines = TOKENS.slice(1).map((token, at) => `t${at} read,write,admin ${token}`);
  writeFileSync(tokenFile, lines.join("\n"), { mode: 0o600 });
  const given = {
    dir: join(directory, "data"),
    port: "auto",
    "http-port": "auto",
    bind: "127.0.0.1",
    "auth-token": TOKEN,
    "auth-token-file": tokenFile,
  };
  const flags = Object.entries(given).map(([name, value]) => ({ name, value, flag: `--${name}` }));
  const host = { hostname: "alone", workingDirectory: directory, isTerminal: false };
  node = await startNode({ config: parseConfig({ flags }, host).config });
  document = (await (await ask("get", "/openapi.json")).json()) as Document;
});

afterAll(async () => {
  await node.stop();
  rmSync(directory, { recursive: true, force: true });
});

function ask(
  method: string,
  path: string,
  body?: unknown,
  token = TOKENS[asked++ % TOKENS.length],
): Promise<Response> {
  return fetch(`http://${node.addresses.http}${path}`, {
    method: method.toUpperCase(),
    headers: {
      ...(token === "" ? {} : { authorization: `Bearer ${token}` }),
      ...(body === undefined ? {} : { "content-type": "application/json" }),
    },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });
}

function operations(): readonly { method: string; path: string; operation: Operation }[] {
  return Object.entries(document.paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({ method, path, operation })),
  );
}

/** Describes how a response deviates from the OpenAPI document, or returns null if it conforms. */
async function problemOf(operation: Operation, response: Response): Promise<string | null> {
  const documented = operation.responses[response.status];
  const text = await response.text();
  if (documented === undefined) return `the status ${response.status} is not documented: ${text}`;
  const name = documented.$ref?.split("/").at(-1);
  const { content = {} } = name === undefined ? documented : document.components.responses[name];
  const [type] = (response.headers.get("content-type") ?? "").split(";");
  const schema = content[type]?.schema;
  if (schema === undefined) return `${type} is not documented`;
  const value: unknown = type === "application/json" ? JSON.parse(text) : text;
  return z.fromJSONSchema(schema).safeParse(value).error?.message ?? null;
}

/** A minimal request body for the operation. */
function exampleOf({ requestBody }: Operation): unknown {
  if (requestBody?.required !== true) return undefined;
  const schema = requestBody.content["application/json"].schema as {
    readonly properties: Readonly<Record<string, { readonly enum?: readonly string[] }>>;
  };
  return Object.fromEntries(
    Object.entries(schema.properties).map(([name, to]) => [name, to.enum?.[0] ?? "text"]),
  );
}

async function problems(
  check: (of: { method: string; path: string; operation: Operation }) => Promise<string | null>,
): Promise<string[]> {
  const found: string[] = [];
  for (const each of operations()) {
    const problem = await check(each);
    if (problem !== null) found.push(`${each.method} ${each.path}: ${problem}`);
  }
  return found;
}

describe("every documented operation", () => {
  it("responds as documented", async () => {
    expect(operations().length).toBeGreaterThan(14);
    const found = await problems(async ({ method, path, operation }) =>
      problemOf(operation, await ask(method, path, exampleOf(operation))),
    );
    expect(found).toEqual([]);
  });

  it("requires a token, except for probes and metrics", async () => {
    const open: string[] = [];
    const found = await problems(async ({ method, path, operation }) => {
      const response = await ask(method, path, undefined, "");
      if (response.status !== 401) open.push(path);
      return await problemOf(operation, response);
    });
    expect(found).toEqual([]);
    expect(open).toEqual(["/health", "/startupz", "/livez", "/readyz", "/metrics"]);
  });

  it("refuses a body that does not match its schema", async () => {
    const found = await problems(async ({ method, path, operation }) => {
      const { requestBody } = operation;
      if (requestBody === undefined) return null;
      const response = await ask(method, path, { wrong: 1 });
      // The semantic cache's HTTP API uses status 422 for such a body, so the test accepts 422 as well as 400.
      const isRefused = response.status === 400 || response.status === 422;
      return isRefused ? await problemOf(operation, response) : `${response.status}`;
    });
    expect(found).toEqual([]);
  });

  it("refuses query parameters that do not match their schemas", async () => {
    let queries = 0;
    const found = await problems(async ({ method, path, operation }) => {
      const inQuery = (operation.parameters ?? []).filter((parameter) => parameter.in === "query");
      for (const { name, schema } of inQuery) {
        const { maxLength, maximum = NaN } = schema;
        const wrongOnes =
          maxLength === undefined ? ["x", "-1", `${maximum + 1}`] : ["x".repeat(maxLength + 1)];
        for (const wrong of wrongOnes) {
          queries++;
          const response = await ask(method, `${path}?${name}=${wrong}`);
          if (response.status !== 400) return `${name}=${wrong}: ${response.status}`;
          const problem = await problemOf(operation, response);
          if (problem !== null) return problem;
        }
      }
      return null;
    });
    expect(found).toEqual([]);
    expect(queries).toBeGreaterThan(0);
  });

  it("responds to an unsupported method with 405 and the allowed methods", async () => {
    const found = await problems(async ({ path }) => {
      const response = await ask("patch", path);
      const methods = Object.keys(document.paths[path]).join(", ").toUpperCase();
      const allowed = methods.replace("GET", "GET, HEAD");
      return response.status === 405 && response.headers.get("allow") === allowed
        ? null
        : `${response.status} ${response.headers.get("allow")}`;
    });
    expect(found).toEqual([]);
  });
});

it("a request to /admin/reload-certificates fails if the token file is invalid, and names the file and the problem", async () => {
  const path = "/admin/reload-certificates";
  writeFileSync(tokenFile, "ops reed token-of-ops");
  const response = await ask("post", path, undefined, TOKEN);
  expect([response.status, await response.json()]).toEqual([
    409,
    {
      error: expect.stringMatching(
        /^auth-token-file .*, line 1: a token's permissions are/,
      ) as unknown,
    },
  ]);
  writeFileSync(tokenFile, "ops read token-of-ops");
  expect((await ask("post", path, undefined, TOKEN)).status).toBe(200);
  expect((await ask("get", "/stats", undefined, "token-of-ops")).status).toBe(200);
});
