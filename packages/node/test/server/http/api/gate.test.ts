/** Authentication and authorization of HTTP requests. */
import { once } from "node:events";
import { Agent, request, type IncomingMessage } from "node:http";
import { Registry } from "prom-client";
import { afterEach, describe, expect, it } from "vitest";
import { HTTP_LIMITS } from "../../../../src/server/http/limits.ts";
import { httpMetrics } from "../../../../src/diagnostics/metrics/server-metrics.ts";
import { registerMetrics } from "../../../../src/diagnostics/metrics/metric.ts";
import { ApiFixture } from "./api-fixture.ts";

const REMOTE_ADDRESS = "203.0.113.7";
const TOKEN = "right-token-0123456789";
const UNAUTHORIZED = [401, { error: "unauthorized" }];

let api: ApiFixture;
afterEach(() => api.close());

/** Uses node:http, because fetch does not allow setting the Host header. */
function statusFor(headers: Readonly<Record<string, string>>): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    const { port } = api;
    const asked = request({ host: "127.0.0.1", port, path: "/stats", headers }, (answer) => {
      answer.resume();
      resolve(answer.statusCode);
    });
    asked.on("error", reject).end();
  });
}

function setUser(name: string, ...rules: readonly string[]): void {
  const outcome = api.resp.access.state.apply({ kind: "set", name, rules });
  if (!outcome.ok) throw new Error(outcome.errorText);
}

describe("if no token is configured", () => {
  it("local clients act as the default user while it needs no password", async () => {
    api = await ApiFixture.open();
    expect((await api.ask("/stats"))[0]).toBe(200);
    setUser("default", "-info");
    expect(await api.ask("/stats")).toEqual([
      403,
      { error: "NOPERM User default has no permissions to run the 'info' command" },
    ]);
    setUser("default", "resetpass");
    expect(await api.ask("/cluster/status")).toEqual([
      401,
      { error: expect.stringMatching(/^the default user needs a password.* set auth-token/) },
    ]);
  });

  it("remote clients are refused, even if protected mode is off or they send a token", async () => {
    api = await ApiFixture.open();
    api.resp.change({ protectedMode: false });
    api.address = REMOTE_ADDRESS;
    for (const token of [undefined, "", TOKEN]) {
      const [status, body] = await api.ask("/stats", token === undefined ? {} : { token });
      expect([status, JSON.stringify(body)]).toEqual([403, expect.stringContaining("auth-token")]);
    }
    expect((await api.ask("/nothing"))[0]).toBe(403);
  });

  it("requests with a foreign Host header (DNS rebinding) or with proxy headers are not treated as local", async () => {
    api = await ApiFixture.open();
    for (const host of ["localhost:8080", "ferrite.localhost", "127.0.0.1", "[::1]:8080"]) {
      expect(await statusFor({ host })).toBe(200);
    }
    for (const host of [
      "rebound.example:8080",
      "localhost.example",
      "0x7f.example",
      "127.0.0.1.example",
      "@",
    ]) {
      expect([host, await statusFor({ host })]).toEqual([host, 403]);
    }
    for (const name of ["forwarded", "via", "x-forwarded-for", "x-real-ip"]) {
      expect(await statusFor({ host: "localhost", [name]: "for=1.2.3.4" })).toBe(403);
    }
  });

  it("admin actions are refused until the ACL users have been loaded", async () => {
    api = await ApiFixture.open();
    api.resp.access.state.refusal = "LOADING Redis is loading the dataset in memory";
    expect((await api.ask("/cluster/status"))[0]).toBe(200);
    expect(await api.ask("/admin/drain", { method: "POST" })).toEqual([
      503,
      { error: "LOADING Redis is loading the dataset in memory" },
    ]);
  });
});

describe("a token", () => {
  it("is required from all clients, including local ones, once a token is configured", async () => {
    api = await ApiFixture.open({ authToken: TOKEN });
    expect(await api.ask("/stats")).toEqual(UNAUTHORIZED);
    expect(await api.ask("/stats", { token: `${TOKEN}x` })).toEqual(UNAUTHORIZED);
    expect(await api.ask("/stats", { headers: { authorization: `Basic ${TOKEN}` } })).toEqual(
      UNAUTHORIZED,
    );
    const refused = await api.fetch("/nothing");
    expect([refused.status, refused.headers.get("www-authenticate")]).toEqual([401, "Bearer"]);
    api.address = REMOTE_ADDRESS;
    expect((await api.ask("/stats", { token: TOKEN }))[0]).toBe(200);
    expect((await api.ask("/nothing", { token: TOKEN }))[0]).toBe(404);
    expect((await api.ask("/stats", { headers: { authorization: `bearer  ${TOKEN}` } }))[0]).toBe(
      200,
    );
  });

  it("is replaced as soon as the setting changes", async () => {
    api = await ApiFixture.open({ authToken: TOKEN });
    expect((await api.ask("/stats", { token: TOKEN }))[0]).toBe(200);
    api.settings.authToken = "next-token-0123456789";
    expect((await api.ask("/stats", { token: TOKEN }))[0]).toBe(401);
    expect((await api.ask("/stats", { token: "next-token-0123456789" }))[0]).toBe(200);
  });

  it("never appears in the audit log, which identifies the token by its name", async () => {
    api = await ApiFixture.open({ authToken: TOKEN });
    await api.ask("/stats", { token: "wrong-token-0123456789" });
    await api.ask("/admin/drain", { method: "POST", token: TOKEN });
    await api.ask("/admin/snapshot", { method: "POST", token: TOKEN });
    const { events } = api.audit;
    expect(events).toMatchObject([
      { action: "auth.refused", method: "token", reason: "no such token", client: { name: "" } },
      { action: "command.dangerous", command: "POST /admin/drain", client: { name: "auth-token" } },
      { command: "POST /admin/snapshot", outcome: "failure", reason: "the disk is full" },
    ]);
    const headers = { origin: "http://evil.example" };
    await api.ask(`/stats/${TOKEN}?token=${TOKEN}`, { headers });
    expect(events.at(-1)).toMatchObject({ action: "denied.command", command: "GET (no route)" });
    expect(JSON.stringify(events)).not.toMatch(/right-token|wrong-token/);
  });

  it("is throttled like a password when remote clients guess it", async () => {
    api = await ApiFixture.open({ authToken: TOKEN });
    api.address = REMOTE_ADDRESS;
    for (let guess = 0; guess < 25; guess++) await api.ask("/stats", { token: `guess-${guess}` });
    expect(api.waits.length).toBeGreaterThan(0);
    // Repeating the same wrong token is throttled separately, and with much longer delays.
    const { length } = api.waits;
    for (let again = 0; again < 10; again++) await api.ask("/stats", { token: "old-token" });
    expect(Math.max(...api.waits.slice(length))).toBeGreaterThan(1000);
    api.address = "203.0.113.8";
    const before = api.waits.length;
    expect((await api.ask("/stats", { token: TOKEN }))[0]).toBe(200);
    expect(api.waits).toHaveLength(before);
  });

  it("is throttled when it is guessed through a local proxy, but not when a local client guesses it directly", async () => {
    api = await ApiFixture.open({ authToken: TOKEN });
    for (const proxied of [{}, { "x-forwarded-for": REMOTE_ADDRESS }]) {
      expect(api.waits).toEqual([]);
      for (let guess = 0; guess < 25; guess++)
        await statusFor({ ...proxied, authorization: `Bearer guess-${guess}` });
    }
    expect(api.waits.length).toBeGreaterThan(0);
  });

  it("keeps its client's connection alive when half of the connection slots are in use, whereas a wrong token closes the connection", async () => {
    api = await ApiFixture.open({ authToken: TOKEN });
    const url = `http://127.0.0.1:${api.port}`;
    const agent = new Agent({ keepAlive: true, maxFreeSockets: HTTP_LIMITS.connectionsMin });
    const ask = async (path: string, token: string, own?: false): Promise<string | undefined> => {
      const headers = { authorization: `Bearer ${token}`, connection: "keep-alive" };
      const asked = request(`${url}${path}`, { agent: own ?? agent, headers }).end();
      const [answer] = (await once(asked, "response")) as [IncomingMessage];
      return answer.resume().headers.connection;
    };
    await Promise.all(
      Array.from({ length: HTTP_LIMITS.connectionsMin / 2 }, () => ask("/health", "")),
    );
    expect(await ask("/stats", "wrong", false)).toBe("close");
    expect(await ask("/stats", TOKEN, false)).toBe("keep-alive");
    agent.destroy();
  });

  it("cannot run admin actions while a required audit log is unwritable", async () => {
    api = await ApiFixture.open({ authToken: TOKEN });
    api.audit.blocked = "NOAUDIT the disk is full";
    expect(await api.ask("/admin/drain", { method: "POST", token: TOKEN })).toEqual([
      503,
      { error: "NOAUDIT the disk is full" },
    ]);
    expect((await api.ask("/stats", { token: TOKEN }))[0]).toBe(200);
  });
});

describe("a request from a web page of another origin", () => {
  it("is refused with status 403 by the cross-origin check, even if it carries a token", async () => {
    api = await ApiFixture.open();
    const own = `http://127.0.0.1:${api.port}`;
    expect((await api.ask("/stats", { headers: { origin: own } }))[0]).toBe(200);
    for (const origin of ["http://evil.example", "null", `http://127.0.0.1:${api.port + 1}`]) {
      const options = { method: "POST", headers: { origin }, token: TOKEN } as const;
      expect(await api.ask("/admin/drain", options)).toEqual([
        403,
        { error: "cross-origin requests are not allowed" },
      ]);
    }
    expect(api.refusals.foreignPage).toBe(3);
  });
});

it("the metrics count refused requests by reason, without identifying the client", async () => {
  api = await ApiFixture.open({ authToken: TOKEN });
  await api.ask("/stats", { headers: { origin: "http://evil.example" } });
  for (const token of ["", "wrong-1", "wrong-2"]) await api.ask("/stats", { token });
  const registry = new Registry();
  const { refusals, tokens } = api;
  registerMetrics(registry, httpMetrics({ refusals, tokenFileRefusal: () => tokens.refusal }));
  const lines = (await registry.metrics()).split("\n").filter((line) => !line.startsWith("#"));
  expect(lines.filter((line) => /[^0]$/.test(line))).toEqual([
    'ferrite_http_refused_requests_total{reason="foreign_page"} 1',
    'ferrite_http_refused_requests_total{reason="token"} 3',
  ]);
  expect(lines).toContain("ferrite_http_token_file_refused 0");
});

describe("the limits on HTTP requests", () => {
  it("allow each token requestsPerSecondMax requests per second, and refuse further requests with status 429", async () => {
    api = await ApiFixture.open({ authToken: TOKEN });
    const { requestsPerSecondMax } = HTTP_LIMITS;
    const statuses: number[] = [];
    for (let count = 0; count <= requestsPerSecondMax; count++) {
      const { status } = await api.fetch("/nothing", { token: TOKEN });
      statuses.push(status);
    }
    expect(new Set(statuses.slice(0, -1))).toEqual(new Set([404]));
    expect(statuses.at(-1)).toBe(429);
    api.nowMs += 1000;
    expect((await api.fetch("/nothing", { token: TOKEN })).status).toBe(404);
  });

  it("refuse a body that is too large, is not a valid JSON object or lacks a JSON content type", async () => {
    api = await ApiFixture.open();
    const headers = { "content-type": "application/json" };
    const body = JSON.stringify({ target: "n".repeat(HTTP_LIMITS.bodyBytesMax) });
    const post = { method: "POST", headers } as const;
    const path = "/admin/transfer-leadership";
    expect(await api.ask(path, { ...post, body })).toEqual([
      413,
      { error: `the body has more than ${HTTP_LIMITS.bodyBytesMax} bytes` },
    ]);
    const fitting = `{"target":"n"}`.padEnd(HTTP_LIMITS.bodyBytesMax);
    expect(await api.ask(path, { ...post, body: fitting })).toEqual([
      404,
      { error: "no member has this name" },
    ]);
    for (const wrong of ["{", "null", "[]", '{"__proto__":{}}']) {
      expect([wrong, (await api.ask(path, { ...post, body: wrong }))[0]]).toEqual([wrong, 400]);
    }
    expect((await api.ask(path, { method: "POST", body: `{"target":"n"}` }))[0]).toBe(415);
    // A route that takes no body ignores the body. The status 500 comes from the fixture, whose snapshots always fail.
    expect((await api.ask("/admin/snapshot", { method: "POST", body: "x" }))[0]).toBe(500);
  });
});
