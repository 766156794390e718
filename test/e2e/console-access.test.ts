/** Tests login sessions of the web console in a browser, including access through a proxy, over HTTPS and from a remote address. */
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { ensureDevelopmentCertificates } from "@ferrite/cli";
import type { Browser, BrowserContext } from "playwright-core";
import {
  afterAll,
  afterEach,
  beforeAll,
  beforeEach,
  describe,
  expect,
  it,
  onTestFinished,
} from "vitest";
import { SESSION_LIMITS } from "../../packages/node/src/server/http/console/sessions.ts";
import { CHROMIUM, ConsoleUser, launchBrowser, mayBeSkipped, PASSWORD } from "./harness/browser.ts";
import { TestCluster } from "./harness/cluster.ts";
import { eventually } from "./harness/eventually.ts";

const READY = "Ready to accept connections";
const hasNamespaces = spawnSync("unshare", ["--net", "ip", "link"]).status === 0;

describe.skipIf(mayBeSkipped)("A web console session", () => {
  let cluster: TestCluster;
  let browser: Browser;
  let context: BrowserContext;
  let origin: string;
  const tabs: ConsoleUser[] = [];

  const call = (line: string): Promise<unknown> => cluster.call(0, ...line.split(" "));

  async function openTab(url = `${origin}/console`, within = context): Promise<ConsoleUser> {
    const tab = new ConsoleUser(await within.newPage(), new URL(url).origin);
    tabs.push(tab);
    await eventually(() => tab.page.goto(url));
    return tab;
  }

  async function showSecret(name: string): Promise<ConsoleUser> {
    const tab = await openTab();
    await tab.logIn(name);
    await tab.click("Keys");
    await tab.show("payroll", "secret");
    return tab;
  }

  async function expectLoggedOut({ page }: ConsoleUser): Promise<void> {
    await page.getByText("You have been logged out.").waitFor();
    expect(page.url() + (await page.content())).not.toMatch(/payroll|secret/);
  }

  /** Logs in as the default user, and changes a key at the prompt and in the key browser. */
  async function work(tab: ConsoleUser): Promise<void> {
    await tab.logIn("default");
    expect(await tab.run("HSET k f old")).toBe("(integer) 1");
    await tab.click("Keys");
    await tab.show("k", "old");
    await tab.click("Edit");
    await tab.confirm("Save", "new");
    await tab.page.reload();
    await tab.detail.getByText("new").waitFor();
  }

  beforeAll(async () => {
    const environment = { FERRITE_AUTH_TOKEN: "a-token-that-prevents-logins-without-a-password" };
    [cluster, browser] = await Promise.all([
      TestCluster.start({ nodes: 1, environment }),
      launchBrowser(),
    ]);
    await cluster.newestLevel();
    origin = `http://127.0.0.1:${cluster.nodes[0].httpPort}`;
    for (const name of ["ops", "other", "leaver", "demoted"])
      await call(`acl setuser ${name} on >${PASSWORD} ~* +@all`);
    await call(`acl setuser guest on >${PASSWORD} ~open +@read`);
    await call("set payroll secret");
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.close();
  });
  beforeEach(async () => {
    context = await browser.newContext({ ignoreHTTPSErrors: true });
  });
  afterEach(async () => {
    await context.close();
    expect(tabs.splice(0).flatMap(({ problems }) => problems)).toEqual([]);
  });

  it("ends when the user is deleted, and the displayed values disappear without a click", async () => {
    const tab = await showSecret("leaver");
    await call("acl deluser leaver");
    await expectLoggedOut(tab);
  });

  it("discards the displayed values, command replies and open dialog when the user loses permissions", async () => {
    const tab = await showSecret("demoted");
    await tab.click("Overview");
    expect(await tab.run("GET payroll")).toBe('"secret"');
    await tab.click("Keys");
    await tab.click("Edit");
    await tab.dialog.waitFor();
    await call("acl setuser demoted resetkeys ~open");
    await tab.detail.getByText("NOPERM").waitFor();
    expect(await tab.dialog.count()).toBe(0);
    await tab.click("Overview");
    await tab.page.getByLabel("Command", { exact: true }).waitFor();
    expect(await tab.page.content()).not.toContain("secret");
  });

  it("leaves no failure record in the audit log after a valid login, whereas a wrong token leaves one", async () => {
    const sinceMs = Date.now();
    const tab = await openTab();
    await tab.logIn("other");
    const refusals = async (): Promise<unknown[]> => {
      const { records } = await tab.page.evaluate<{ records: { ts: string; outcome: string }[] }>(
        "fetch('console/api/audit?count=50').then((response) => response.json())",
      );
      return records.filter(
        ({ ts, outcome }) => Date.parse(ts) >= sinceMs && outcome !== "success",
      );
    };
    await fetch(`${origin}/console/session`, { headers: { authorization: "Bearer wrong" } });
    await expect.poll(refusals).toMatchObject([{ reason: "no such token" }]);
  });

  it("ends in all tabs on logout, but stays active and shows an error if the logout request fails", async () => {
    const first = await showSecret("ops");
    const second = await openTab();
    await second.page.route("**/logout", (route) => route.abort(), { times: 1 });
    await second.click("Log out");
    await second.page.getByText("The logout failed").waitFor();
    expect(await second.run("ACL WHOAMI")).toBe('"ops"');
    await second.click("Log out");
    await expectLoggedOut(first);
  });

  it("switches to the user who has since logged in from the same browser, and does not run the previous user's pending action", async () => {
    const tab = await showSecret("ops");
    // Block the page's polling, so that the page learns of the other login only when the user acts.
    await tab.page.route(/session|api\//, (route) =>
      "console-identity" in route.request().headers() ? route.abort() : route.continue(),
    );
    await tab.click("Delete key");
    const authorization = `Basic ${btoa(`other:${PASSWORD}`)}`;
    expect(
      (
        await context.request.post(`${origin}/console/login`, { headers: { authorization } })
      ).status(),
    ).toBe(200);
    await tab.click("Delete", tab.dialog);
    await tab.page.getByRole("banner").getByText("other", { exact: true }).waitFor();
    expect(await tab.page.content()).not.toContain("secret");
    expect(await call("exists payroll")).toBe(1);
  });

  it("switches to the new user when another tab runs AUTH, and that tab keeps its command history", async () => {
    const first = await showSecret("ops");
    const second = await openTab();
    await second.run("PING");
    expect(await second.run(`AUTH guest ${PASSWORD}`)).toBe("OK");
    expect(await second.page.getByRole("log").textContent()).toBe("> PINGPONG> AUTH …OK");
    await first.page.getByRole("banner").getByText("guest", { exact: true }).waitFor();
    expect(await first.page.content()).not.toContain("secret");
  });

  it("survives even if another user logs in more often than the session limit allows", async () => {
    const tab = await showSecret("ops");
    // Leave the page, because its polling would keep the session from becoming the least recently used one, the first candidate for
    // eviction.
    await tab.page.goto("about:blank");
    const headers = { authorization: `Basic ${btoa(`guest:${PASSWORD}`)}` };
    for (let count = 0; count <= SESSION_LIMITS.sessionsMax; count++) {
      await expect
        .poll(
          async () => (await fetch(`${origin}/console/login`, { method: "POST", headers })).status,
        )
        .toBe(200);
    }
    await tab.page.goBack();
    await tab.detail.getByText("secret").waitFor();
  });

  it("works under a proxy's path prefix, and runs a request only once if the browser retries it", async () => {
    let dropsNext = false;
    const proxy = createServer((incoming, response) => {
      const { method, url = "" } = incoming;
      if (!url.startsWith("/tools/ferrite/")) return void response.writeHead(404).end();
      const headers = { ...incoming.headers, "x-forwarded-for": "192.0.2.7" };
      const forwarded = request(
        origin + url.slice("/tools/ferrite".length),
        { method, headers },
        (reply) => {
          const drops = dropsNext && url.endsWith("/command");
          if (!drops) return void reply.pipe(response.writeHead(reply.statusCode!, reply.headers));
          dropsNext = false;
          reply.resume();
          incoming.socket.destroy();
        },
      );
      incoming.pipe(forwarded);
    }).listen(0, "127.0.0.1");
    onTestFinished(() => proxy.close().closeAllConnections());
    await once(proxy, "listening");
    const tab = await openTab(
      `http://127.0.0.1:${(proxy.address() as AddressInfo).port}/tools/ferrite/`,
    );
    await tab.logIn("ops");
    expect(await context.cookies()).toMatchObject([{ path: "/tools/ferrite/console" }]);
    await tab.page.getByRole("figure", { name: "Keyspace memory" }).waitFor();
    await tab.page.getByRole("table", { name: "Members" }).waitFor();
    dropsNext = true;
    // The proxy drops the reply. The browser then retries the request only if the connection was a reused one, so two results are
    // possible.
    expect(await tab.run("INCR visits")).toMatch(/^\(integer\) 1$|may have run/);
    expect(await call("get visits")).toBe("1");
    await tab.click("Log out");
    await tab.page.getByRole("button", { name: "Log in" }).waitFor();
    expect(await context.cookies()).toEqual([]);
  });

  it("works over HTTPS, with a cookie that is Secure, HttpOnly and SameSite=Strict", async () => {
    const secure = await TestCluster.prepare({ nodes: 1 });
    onTestFinished(() => secure.close());
    const directory = join(secure.directory, "https");
    const files = (await ensureDevelopmentCertificates({ directory, nodeNames: ["node1"] })).get(
      "node1",
    )!;
    const tls = {
      "http-tls": "yes",
      "tls-cert-file": files.certFile,
      "tls-key-file": files.keyFile,
      "tls-ca-cert-file": files.caFile,
    };
    secure.spawn(0, { ...tls, requirepass: PASSWORD });
    await secure.says(0, READY);
    await work(await openTab(`https://127.0.0.1:${secure.nodes[0].httpPort}/console`));
    expect(await context.cookies()).toMatchObject([
      { secure: true, httpOnly: true, sameSite: "Strict" },
    ]);
  });

  it("shows no link to a member whose HTTP port listens only on the loopback interface of another machine", async () => {
    const pair = await TestCluster.prepare({ nodes: 2, settings: { "gossip-port": "auto" } });
    onTestFinished(() => pair.close());
    pair.spawn(0, { requirepass: PASSWORD });
    // This announced name makes node2 appear to be on another machine. Nothing ever connects to it.
    pair.spawn(1, { requirepass: PASSWORD, "client-announce": "elsewhere.invalid:6379" });
    const members = [];
    for (const [index, { httpPort }] of pair.nodes.entries()) {
      await pair.says(index, READY);
      const page = await (await browser.newContext()).newPage();
      onTestFinished(() => page.context().close());
      await page.goto(`http://127.0.0.1:${httpPort}/console`);
      await new ConsoleUser(page, "").logIn("default");
      members.push(page.getByRole("table", { name: "Members" }));
    }
    await members[1].getByRole("link", { name: "node1" }).waitFor();
    // Waits for node2's load figures, because they arrive in the same gossip message as its address.
    const row = members[0].getByRole("row", { name: "node2" });
    await expect
      .poll(() => row.locator("td.number").last().textContent(), { timeout: 30_000 })
      .toMatch(/\d/);
    expect(await row.getByRole("link").count()).toBe(0);
  });

  // To get a non-loopback address, the node and a second browser run in a private network namespace, with an IP address from the
  // range reserved for documentation.
  it.runIf(hasNamespaces)(
    "works from a remote address, with a warning about the missing encryption",
    async () => {
      const address = "192.0.2.1";
      const setUp = `ip link set lo up && ip address add ${address}/32 dev lo && exec "$@"`;
      const launcherOf = (): string[] => ["unshare", "--net", "sh", "-c", setUp, "sh"];
      const remote = await TestCluster.prepare({ nodes: 1, hostOf: () => address, launcherOf });
      onTestFinished(() => remote.close());
      remote.spawn(0, { requirepass: PASSWORD });
      await remote.says(0, READY);
      const program = join(remote.directory, "chromium");
      writeFileSync(
        program,
        `#!/bin/sh\nexec nsenter --net --target ${remote.pid(0)} ${CHROMIUM} "$@"\n`,
        { mode: 0o700 },
      );
      const inside = await launchBrowser(program);
      onTestFinished(() => inside.close());
      const tab = await openTab(
        `http://${address}:${remote.nodes[0].httpPort}/console`,
        await inside.newContext(),
      );
      await tab.page.getByText("This connection is not encrypted").waitFor();
      await work(tab);
      await tab.click("Overview");
      expect(await tab.run("CLIENT INFO")).toContain(` addr=${address}:`);
    },
  );
});
