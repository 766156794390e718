/** Who is answered over HTTP, from where, and what it may do. */
import { once } from "node:events";
import { Agent, request, type IncomingMessage } from "node:http";
import { Registry } from "prom-client";
import { afterEach, describe, expect, it } from "vitest";
import { HTTP_LIMITS } from "../../../../src/server/http/limits.ts";
import { httpMetrics } from "../../../../src/diagnostics/metrics/server-metrics.ts";
import { registerMetrics } from "../../../../src/diagnostics/metrics/metric.ts";
import { ApiFixture } from "./api-fixture.ts";

const ELSEWHERE = "203.0.113.7";
const TOKEN = "right-token-0123456789";
const UNAUTHORIZED = [401, { error: "unauthorized" }];

let room: ApiFixture;
afterEach(() => room.close());

/** With a Host that fetch does not let anybody choose. */
function statusFor(headers: Readonly<Record<string, string>>): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    const { port } = room;
    const asked = request({ host: "127.0.0.1", port, path: "/stats", headers }, (answer) => {
      answer.resume();
      resolve(answer.statusCode);
    });
    asked.on("error", reject).end();
  });
}

function setUser(name: string, ...rules: readonly string[]): void {
  const outcome = room.resp.access.state.apply({ kind: "set", name, rules });
  if (!outcome.ok) throw new Error(outcome.errorText);
}

describe("without any token in the settings", () => {
  it("this machine is answered as the default user, as long as that needs no password", async () => {
    room = await ApiFixture.open();
    expect((await room.ask("/stats"))[0]).toBe(200);
    setUser("default", "-info");
    expect(await room.ask("/stats")).toEqual([
      403,
      { error: "NOPERM User default has no permissions to run the 'info' command" },
    ]);
    setUser("default", "resetpass");
    expect(await room.ask("/cluster/status")).toEqual([
      401,
      { error: expect.stringMatching(/^the default user needs a password.* set auth-token/) },
    ]);
  });

  it("nobody from elsewhere is, also with protected mode off, and whatever token it shows", async () => {
    room = await ApiFixture.open();
    room.resp.change({ protectedMode: false });
    room.address = ELSEWHERE;
    for (const token of [undefined, "", TOKEN]) {
      const [status, body] = await room.ask("/stats", token === undefined ? {} : { token });
      expect([status, JSON.stringify(body)]).toEqual([403, expect.stringContaining("auth-token")]);
    }
    expect((await room.ask("/nothing"))[0]).toBe(403);
  });

  it("neither a page whose name leads here nor who comes through a proxy counts as this machine", async () => {
    room = await ApiFixture.open();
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

  it("nothing is done that only an administrator may while the users are not known", async () => {
    room = await ApiFixture.open();
    room.resp.access.state.refusal = "LOADING Redis is loading the dataset in memory";
    expect((await room.ask("/cluster/status"))[0]).toBe(200);
    expect(await room.ask("/admin/drain", { method: "POST" })).toEqual([
      503,
      { error: "LOADING Redis is loading the dataset in memory" },
    ]);
  });
});

describe("a token", () => {
  it("is wanted from everybody once there is one, this machine included", async () => {
    room = await ApiFixture.open({ authToken: TOKEN });
    expect(await room.ask("/stats")).toEqual(UNAUTHORIZED);
    expect(await room.ask("/stats", { token: `${TOKEN}x` })).toEqual(UNAUTHORIZED);
    expect(await room.ask("/stats", { headers: { authorization: `Basic ${TOKEN}` } })).toEqual(
      UNAUTHORIZED,
    );
    const refused = await room.fetch("/nothing");
    expect([refused.status, refused.headers.get("www-authenticate")]).toEqual([401, "Bearer"]);
    room.address = ELSEWHERE;
    expect((await room.ask("/stats", { token: TOKEN }))[0]).toBe(200);
    expect((await room.ask("/nothing", { token: TOKEN }))[0]).toBe(404);
    expect((await room.ask("/stats", { headers: { authorization: `bearer  ${TOKEN}` } }))[0]).toBe(
      200,
    );
  });

  it("counts from the moment in which the setting is changed, and not longer", async () => {
    room = await ApiFixture.open({ authToken: TOKEN });
    expect((await room.ask("/stats", { token: TOKEN }))[0]).toBe(200);
    room.settings.authToken = "next-token-0123456789";
    expect((await room.ask("/stats", { token: TOKEN }))[0]).toBe(401);
    expect((await room.ask("/stats", { token: "next-token-0123456789" }))[0]).toBe(200);
  });

  it("is in no record of the trail; what it did and was refused is, with its name", async () => {
    room = await ApiFixture.open({ authToken: TOKEN });
    await room.ask("/stats", { token: "wrong-token-0123456789" });
    await room.ask("/admin/drain", { method: "POST", token: TOKEN });
    await room.ask("/admin/snapshot", { method: "POST", token: TOKEN });
    const { events } = room.audit;
    expect(events).toMatchObject([
      { action: "auth.refused", method: "token", reason: "no such token", client: { name: "" } },
      { action: "command.dangerous", command: "POST /admin/drain", client: { name: "auth-token" } },
      { command: "POST /admin/snapshot", outcome: "failure", reason: "the disk is full" },
    ]);
    const headers = { origin: "http://evil.example" };
    await room.ask(`/stats/${TOKEN}?token=${TOKEN}`, { headers });
    expect(events.at(-1)).toMatchObject({ action: "denied.command", command: "GET (no route)" });
    expect(JSON.stringify(events)).not.toMatch(/right-token|wrong-token/);
  });

  it("is slowed down when it is guessed at from elsewhere, as passwords are", async () => {
    room = await ApiFixture.open({ authToken: TOKEN });
    room.address = ELSEWHERE;
    for (let guess = 0; guess < 25; guess++) await room.ask("/stats", { token: `guess-${guess}` });
    expect(room.waits.length).toBeGreaterThan(0);
    // One that is wrong and comes again and again is slowed down by itself, and much more.
    const { length } = room.waits;
    for (let again = 0; again < 10; again++) await room.ask("/stats", { token: "old-token" });
    expect(Math.max(...room.waits.slice(length))).toBeGreaterThan(1000);
    room.address = "203.0.113.8";
    const before = room.waits.length;
    expect((await room.ask("/stats", { token: TOKEN }))[0]).toBe(200);
    expect(room.waits).toHaveLength(before);
  });

  it("is slowed down when it is guessed at through a proxy on this machine, and not from here", async () => {
    room = await ApiFixture.open({ authToken: TOKEN });
    for (const proxied of [{}, { "x-forwarded-for": ELSEWHERE }]) {
      expect(room.waits).toEqual([]);
      for (let guess = 0; guess < 25; guess++)
        await statusFor({ ...proxied, authorization: `Bearer guess-${guess}` });
    }
    expect(room.waits.length).toBeGreaterThan(0);
  });

  it("keeps a connection where strangers lose theirs", async () => {
    room = await ApiFixture.open({ authToken: TOKEN });
    const url = `http://127.0.0.1:${room.port}`;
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

  it("changes nothing while the trail can not be written and has to be", async () => {
    room = await ApiFixture.open({ authToken: TOKEN });
    room.audit.blocked = "NOAUDIT the disk is full";
    expect(await room.ask("/admin/drain", { method: "POST", token: TOKEN })).toEqual([
      503,
      { error: "NOAUDIT the disk is full" },
    ]);
    expect((await room.ask("/stats", { token: TOKEN }))[0]).toBe(200);
  });
});

describe("a web page of another origin", () => {
  it("is refused, with a token and without, before anything is looked at", async () => {
    room = await ApiFixture.open();
    const own = `http://127.0.0.1:${room.port}`;
    expect((await room.ask("/stats", { headers: { origin: own } }))[0]).toBe(200);
    for (const origin of ["http://evil.example", "null", `http://127.0.0.1:${room.port + 1}`]) {
      const options = { method: "POST", headers: { origin }, token: TOKEN } as const;
      expect(await room.ask("/admin/drain", options)).toEqual([
        403,
        { error: "cross-origin requests are not allowed" },
      ]);
    }
    expect(room.refusals.foreignPage).toBe(3);
  });
});

it("every refusal is counted by its reason, without who it was", async () => {
  room = await ApiFixture.open({ authToken: TOKEN });
  await room.ask("/stats", { headers: { origin: "http://evil.example" } });
  for (const token of ["", "wrong-1", "wrong-2"]) await room.ask("/stats", { token });
  const registry = new Registry();
  const { refusals, tokens } = room;
  registerMetrics(registry, httpMetrics({ refusals, tokenFileRefusal: () => tokens.refusal }));
  const lines = (await registry.metrics()).split("\n").filter((line) => !line.startsWith("#"));
  expect(lines.filter((line) => /[^0]$/.test(line))).toEqual([
    'ferrite_http_refused_requests_total{reason="foreign_page"} 1',
    'ferrite_http_refused_requests_total{reason="token"} 3',
  ]);
  expect(lines).toContain("ferrite_http_token_file_refused 0");
});

describe("limits", () => {
  it("a token may ask so often in a second, and again in the next", async () => {
    room = await ApiFixture.open({ authToken: TOKEN });
    const { requestsPerSecondMax } = HTTP_LIMITS;
    const statuses: number[] = [];
    for (let count = 0; count <= requestsPerSecondMax; count++) {
      const { status } = await room.fetch("/nothing", { token: TOKEN });
      statuses.push(status);
    }
    expect(new Set(statuses.slice(0, -1))).toEqual(new Set([404]));
    expect(statuses.at(-1)).toBe(429);
    room.nowMs += 1000;
    expect((await room.fetch("/nothing", { token: TOKEN })).status).toBe(404);
  });

  it("a body may be so long, and has to be JSON that says it is", async () => {
    room = await ApiFixture.open();
    const headers = { "content-type": "application/json" };
    const body = JSON.stringify({ target: "n".repeat(HTTP_LIMITS.bodyBytesMax) });
    const post = { method: "POST", headers } as const;
    const path = "/admin/transfer-leadership";
    expect(await room.ask(path, { ...post, body })).toEqual([
      413,
      { error: `the body has more than ${HTTP_LIMITS.bodyBytesMax} bytes` },
    ]);
    const fitting = `{"target":"n"}`.padEnd(HTTP_LIMITS.bodyBytesMax);
    expect(await room.ask(path, { ...post, body: fitting })).toEqual([
      404,
      { error: "no member has this name" },
    ]);
    for (const wrong of ["{", "null", "[]", '{"__proto__":{}}']) {
      expect([wrong, (await room.ask(path, { ...post, body: wrong }))[0]]).toEqual([wrong, 400]);
    }
    expect((await room.ask(path, { method: "POST", body: `{"target":"n"}` }))[0]).toBe(415);
    // What takes no body does not mind one.
    expect((await room.ask("/admin/snapshot", { method: "POST", body: "x" }))[0]).toBe(500);
  });
});
