/** Tests the web console in a real browser, against real nodes. */
import type { Browser, BrowserContext, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { ConsoleUser, launchBrowser, mayBeSkipped, PASSWORD } from "./harness/browser.ts";
import { TestCluster } from "./harness/cluster.ts";
import { eventually } from "./harness/eventually.ts";

const TOKEN = "a-token-of-the-browser-test";
/** HTML that would run a script if the console rendered it. It has no spaces, because it also serves as a client name. */
const MARKUP = "<img/src=x/onerror=alert(1)>";

describe.skipIf(mayBeSkipped)("In the web console,", () => {
  let cluster: TestCluster;
  let browser: Browser;
  let context: BrowserContext;
  let page: Page;

  beforeAll(async () => {
    [cluster, browser] = await Promise.all([
      TestCluster.start({ environment: { FERRITE_AUTH_TOKEN: TOKEN } }),
      launchBrowser(),
    ]);
    const client = await cluster.client(0);
    await client.call("acl", "setuser", "ops", "on", `>${PASSWORD}`, "~*", "+@all");
    await client.call("acl", "setuser", "guest", "on", `>${PASSWORD}`, "~open", "+get");
    await client.call("set", "open", MARKUP);
    await client.call("client", "setname", MARKUP);
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.close();
  });
  afterEach(() => context.close());

  async function open(): Promise<void> {
    context = await browser.newContext();
    page = await context.newPage();
    page.setDefaultTimeout(100_000);
    const { host, httpPort } = cluster.nodes[0];
    await page.goto(`http://${host}:${httpPort}/console`);
    await page.getByRole("heading", { name: "Ferrite" }).waitFor();
  }

  /** Logs in with the keyboard only. */
  async function logIn(user: string, password = PASSWORD): Promise<void> {
    await page.keyboard.press("Shift+Tab");
    await page.keyboard.type(user);
    await page.keyboard.press("Tab");
    await page.keyboard.type(password);
    await page.keyboard.press("Enter");
  }

  async function run(line: string): Promise<string> {
    const replies = page.getByRole("log").locator("pre");
    const count = await replies.count();
    await page.keyboard.type(line);
    await page.keyboard.press("Enter");
    return (await replies.nth(count).textContent()) ?? "";
  }

  it("a user logs in by keyboard, sees the members and runs commands, and stored markup is shown as text", async () => {
    await open();
    const problems: string[] = [];
    page.on("dialog", (dialog) => problems.push(dialog.message()));
    page.on("pageerror", (error) => problems.push(error.message));
    await logIn("ops", "wrong");
    await page.getByText("WRONGPASS").waitFor();
    await page.keyboard.type(PASSWORD);
    await page.keyboard.press("Enter");

    const members = page.getByRole("table", { name: "Members" });
    await members.waitFor();
    await eventually(async () => {
      for (const { name } of cluster.nodes) {
        expect(await members.getByRole("row", { name }).textContent()).toMatch(/leader|follower/);
      }
      expect(await page.getByRole("status").textContent()).toMatch(
        /is the leader; all 3 members respond/,
      );
    });
    expect(await run("SET greeting 'hello world'")).toBe("OK");
    expect(await run("GET greeting")).toBe('"hello world"');
    expect(await run("GET open")).toBe(`"${MARKUP}"`);
    await page.getByRole("table", { name: "Clients" }).getByText(MARKUP).waitFor();
    await page.getByRole("table", { name: "Latest audit records" }).waitFor();

    const kept = await page.evaluate(
      "[document.cookie, localStorage.length, sessionStorage.length]",
    );
    expect(kept).toEqual(["", 0, 0]);
    expect(page.url()).toMatch(/\/console$/);
    await page.reload();
    await members.waitFor();
    await page.getByRole("button", { name: "Log out" }).press("Enter");
    await page.getByRole("button", { name: "Log in" }).waitFor();
    expect(problems).toEqual([]);
  });

  it("a restricted user sees only permitted sections, gets NOPERM, and adds no ACL LOG entries by viewing the page", async () => {
    await open();
    await logIn("guest");
    await page.getByText("guest", { exact: true }).waitFor();
    expect(await run("GET open")).toBe(`"${MARKUP}"`);
    const hidden = ["Members", "Clients", "Audit log"];
    for (const name of hidden) expect(await page.getByRole("heading", { name }).count()).toBe(0);
    const client = await cluster.client(0);
    expect(await client.call("acl", "log")).toEqual([
      expect.arrayContaining(["username", "ops", "reason", "auth"]),
    ]);
    expect(await run("GET shut")).toMatch(/^\(error\) NOPERM/);
  });

  it("the charts for tiered storage appear once maxdisk is set", async () => {
    await open();
    await logIn("ops");
    const plot = page.getByRole("figure", { name: "Hot and cold data" });
    await page.getByRole("figure", { name: "Keyspace memory" }).waitFor();
    expect(await plot.count()).toBe(0);
    await cluster.newestLevel();
    const client = await cluster.client(0);
    await client.call("config", "set", "maxdisk", "1gb", "debug-spill-bytes", "4096");
    await client.call("set", "large", "x".repeat(8192));
    await plot.getByText("8 KiB cold").waitFor();
  });

  it("a key that contains markup is shown as text, and only a user with write permission can edit it", async () => {
    const key = "<img src=x onerror=alert(1)>";
    await cluster.newestLevel();
    const client = await cluster.client(0);
    await client.call("acl", "setuser", "reader", "on", `>${PASSWORD}`, "~*", "+@read");
    await client.call("hset", key, "field", "old");
    const ops = await ConsoleUser.open(browser, cluster.nodes[0], "ops");
    await ops.list.getByText(key).click();
    await ops.click("Edit");
    await ops.confirm("Save", "new");
    await ops.page.close();
    const reader = await ConsoleUser.open(browser, cluster.nodes[0], "reader");
    context = reader.page.context();
    await reader.show(key, "new");
    expect(await reader.detail.getByRole("button").allTextContents()).toEqual(["Reload"]);
    expect([...ops.problems, ...reader.problems]).toEqual([]);
  });

  it("a token gives view-only access, on a phone screen and in dark mode", async () => {
    await open();
    const background = (): Promise<unknown> =>
      page.evaluate("getComputedStyle(document.documentElement).backgroundColor");
    const light = await background();
    await page.emulateMedia({ colorScheme: "dark" });
    expect(await background()).not.toBe(light);
    await page.setViewportSize({ width: 360, height: 740 });
    await page.getByLabel("Token").fill(TOKEN);
    await page.keyboard.press("Enter");
    await page.getByRole("table", { name: "Latest audit records" }).waitFor();
    await page.getByText("so it cannot run commands").waitFor();
    const root = "document.documentElement";
    expect(await page.evaluate(`${root}.scrollWidth - ${root}.clientWidth`)).toBe(0);
  });
});
