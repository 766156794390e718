/** Console sessions: login, permissions and termination. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { ferriteProgram } from "../../../../../../test/e2e/harness/ferrite-program.ts";
import { TOKEN_FILE_AGE_MS_MAX } from "../../../../src/server/http/tokens/token-registry.ts";
import { ApiFixture } from "../api/api-fixture.ts";

const ROOT = "the-token-of-the-settings";
const PASSWORD = "a-password-that-is-long";

let api: ApiFixture;
afterEach(() => api.close());

async function open(settings: Parameters<typeof ApiFixture.open>[0] = {}): Promise<void> {
  api = await ApiFixture.open(settings);
}

function basic(user: string, password: string): string {
  return `Basic ${Buffer.from(`${user}:${password}`).toString("base64")}`;
}

/** The headers that a browser sends from the console's own page. */
function fromPage(cookie = ""): Readonly<Record<string, string>> {
  const own = { origin: `http://127.0.0.1:${api.port}`, "sec-fetch-site": "same-origin" };
  return cookie === "" ? own : { ...own, cookie };
}

/** Logs in, and returns the session cookie, or the HTTP status and error text if the login fails. */
async function logIn(authorization?: string): Promise<string> {
  const headers = { ...fromPage(), ...(authorization === undefined ? {} : { authorization }) };
  const answer = await api.fetch("/console/login", { method: "POST", headers });
  if (answer.status !== 200) return `${answer.status} ${await answer.text()}`;
  const cookie = answer.headers.get("set-cookie") ?? "";
  expect(cookie).toMatch(/^[^;]+; HttpOnly; SameSite=Strict$/);
  return cookie.split(";")[0];
}

async function run(cookie: string, line: string): Promise<unknown> {
  const headers = { ...fromPage(cookie), "content-type": "application/json" };
  const body = JSON.stringify({ line });
  const [status, answer] = await api.ask("/console/command", { method: "POST", headers, body });
  return status === 200 ? (answer as { readonly reply: string }).reply : [status, answer];
}

async function addUser(name: string, rules: string): Promise<void> {
  expect(await run(await logIn(), `ACL SETUSER ${name} on >${PASSWORD} ${rules}`)).toBe("OK");
}

describe("a console session", () => {
  it("runs as the default user for a local client, provided that the default user needs no password", async () => {
    await open();
    const cookie = await logIn();
    expect(await run(cookie, "ACL WHOAMI")).toBe('"default"');
    expect(await run(cookie, "CLIENT LIST")).toMatch(/name=console .* user=default/);
    api.address = "203.0.113.9";
    expect(await logIn()).toMatch(/^403 .*no token is set/);
  });

  it("has the permissions of the ACL user who logged in, and ends when that user is deleted", async () => {
    await open();
    await addUser("a:b%", "~open* +get +acl|whoami");
    const cookie = await logIn(basic("a%3Ab%25", PASSWORD));
    expect(await run(cookie, "GET open")).toBe("(nil)");
    expect(await run(cookie, "GET shut")).toMatch(/^\(error\) NOPERM/);
    expect(await api.ask("/console/session", { headers: fromPage(cookie) })).toEqual([
      200,
      expect.objectContaining({
        user: "a:b%",
        token: null,
        may: { status: false, clients: false, audit: false, commands: true },
      }),
    ]);
    expect((await api.ask("/console/api/clients", { headers: fromPage(cookie) }))[0]).toBe(403);
    expect(await run(await logIn(), "ACL DELUSER a:b%")).toBe("(integer) 1");
    expect(await run(cookie, "GET open")).toEqual([401, expect.anything()]);
  });

  it("is refused for a wrong password, and ends on RESET instead of becoming the default user", async () => {
    await open();
    await addUser("alice", "+@all ~*");
    expect(await logIn(basic("alice", "wrong"))).toMatch(/^401 .*WRONGPASS/);
    const cookie = await logIn(basic("alice", PASSWORD));
    expect(await run(cookie, "RESET")).toBe("RESET");
    expect(await run(cookie, "GET x")).toEqual([401, { error: "the session has ended" }]);
  });

  it("that is opened through a proxy does not count as local", async () => {
    await open();
    const proxied = { ...fromPage(), "x-forwarded-for": "203.0.113.9" };
    const authorization = basic("alice", PASSWORD);
    const ask = async (headers: Readonly<Record<string, string>>): Promise<number> =>
      (await api.ask("/console/login", { method: "POST", headers }))[0];
    // Protected mode refuses the login, because no user has a password yet.
    expect(await ask({ ...proxied, authorization })).toBe(403);
    await addUser("alice", "+@all ~*");
    expect(await ask({ ...proxied, authorization })).toBe(200);
    expect(await ask(proxied)).toBe(403);
  });

  it("that is opened with a token has the token's permissions, cannot run commands, and ends when the token is revoked", async () => {
    const directory = mkdtempSync(join(tmpdir(), "ferrite-console-"));
    const authTokenFile = join(directory, "tokens");
    writeFileSync(authTokenFile, "watcher read 0123456789abcdef", { mode: 0o600 });
    await open({ authToken: ROOT, authTokenFile });
    expect(await logIn()).toMatch(/^401/);
    const cookie = await logIn("Bearer 0123456789abcdef");
    const headers = fromPage(cookie);
    expect((await api.ask("/console/api/stats", { headers }))[0]).toBe(200);
    expect((await api.ask("/console/api/audit", { headers }))[0]).toBe(403);
    expect(await run(cookie, "PING")).toEqual([403, expect.anything()]);
    writeFileSync(authTokenFile, "other read 0123456789abcdeg");
    api.nowMs += TOKEN_FILE_AGE_MS_MAX;
    expect((await api.ask("/console/api/stats", { headers }))[0]).toBe(401);
    rmSync(directory, { recursive: true });
  });

  it("ends on logout or CLIENT KILL", async () => {
    await open();
    const [one, other] = [await logIn(), await logIn()];
    expect(await api.ask("/console/logout", { method: "POST", headers: fromPage(one) })).toEqual([
      200,
      { status: "ok" },
    ]);
    expect(await run(one, "PING")).toEqual([401, { error: "the session has ended" }]);
    expect(await run(other, "CLIENT KILL TYPE normal SKIPME no")).toBe("(integer) 1");
    expect((await api.ask("/console/api/stats", { headers: fromPage(other) }))[0]).toBe(401);
    expect(await run(other, "PING")).toEqual([401, expect.anything()]);
  });
});

describe("the session cookie", () => {
  it("is refused if the page was loaded for a different user, and becomes invalid when its browser logs in again", async () => {
    await open();
    await addUser("alice", "+@all ~*");
    const cookie = await logIn(basic("alice", PASSWORD));
    const statusAs = async (identity: string, shown = cookie): Promise<number> =>
      (
        await api.ask("/console/api/stats", {
          headers: { ...fromPage(shown), "console-identity": identity },
        })
      )[0];
    expect([await statusAs("alice"), await statusAs("bob"), await statusAs("default", "")]).toEqual(
      [200, 401, 401],
    );
    await api.fetch("/console/login", { method: "POST", headers: fromPage(cookie) });
    expect(await statusAs("alice")).toBe(401);
  });

  it("is refused for other origins, even local ones, and for a POST without an origin", async () => {
    await open();
    const cookie = await logIn();
    const own = fromPage(cookie);
    const { origin: _, ...unnamed } = own;
    for (const headers of [
      { ...own, origin: "http://127.0.0.1:1" },
      { ...own, "sec-fetch-site": "same-site" },
      unnamed,
    ]) {
      const asked = { method: "POST", headers } as const;
      expect((await api.ask("/console/api/admin/snapshot", asked))[0]).toBe(403);
    }
    const read = { headers: { ...unnamed, "sec-fetch-site": "same-site" } };
    expect((await api.ask("/console/api/stats", read))[0]).toBe(403);
    expect((await api.ask("/console/api/stats", { headers: unnamed }))[0]).toBe(200);
  });
});

describe("a command typed in the console", () => {
  it("is parsed as in redis-cli, and is refused with status 400 if it is malformed, empty, too long or unsupported", async () => {
    await open();
    const cookie = await logIn();
    expect(await run(cookie, `ECHO "a b\\n"`)).toBe('"a b\\n"');
    expect(await run(cookie, 'ECHO "a')).toEqual([400, { error: "unbalanced quotes" }]);
    expect(await run(cookie, " ")).toEqual([400, { error: "there is no command" }]);
    expect(await run(cookie, "client reply off")).toEqual([400, expect.anything()]);
    expect(await run(cookie, `ECHO ${"x".repeat(16_384)}`)).toEqual([400, expect.anything()]);
    expect(await run(cookie, "HELLO 3")).toContain("1# ");
  });
});

it("the console's page may load only its own files and cannot be framed, and no other files are served", async () => {
  await ferriteProgram();
  await open({ authToken: ROOT });
  const page = await api.fetch("/");
  expect(page.url).toMatch(/:\d+\/console$/);
  expect([page.status, page.headers.get("content-type")]).toEqual([
    200,
    "text/html; charset=utf-8",
  ]);
  const policy = page.headers.get("content-security-policy") ?? "";
  expect(policy).toContain("default-src 'none'; script-src 'self'; style-src 'self'");
  expect(policy).toContain("frame-ancestors 'none'");
  expect(policy).not.toContain("unsafe");
  const html = await page.text();
  const files = [...html.matchAll(/(?:src|href)="([^"]+)"/g)].map(([, path]) => path);
  expect(files.length).toBeGreaterThan(2);
  for (const path of files) expect((await api.fetch(`/${path}`)).status, path).toBe(200);
  const licenses = await (await api.fetch("/console/licenses.txt")).text();
  for (const name of ["preact", "@preact/signals", "uplot"])
    expect(licenses).toMatch(new RegExp(`^${name} \\d.*\n\n.*MIT`, "m"));
  expect((await api.fetch("/console/tsconfig.json")).status).toBe(401);
  expect((await api.fetch("/console/")).url).toMatch(/\/console$/);
});
