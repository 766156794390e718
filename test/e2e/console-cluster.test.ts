/** Tests how the web console shows other cluster members and their failures. */
import type { Browser } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { ConsoleUser, launchBrowser, mayBeSkipped, PASSWORD } from "./harness/browser.ts";
import { TestCluster } from "./harness/cluster.ts";

describe.skipIf(mayBeSkipped)("The web console of a three-node cluster", () => {
  let cluster: TestCluster;
  let browser: Browser;
  let user: ConsoleUser;

  const call = (node: number, line: string): Promise<unknown> =>
    cluster.call(node, ...line.split(" "));
  const open = async (tab: string): Promise<void> => {
    user = await ConsoleUser.open(browser, cluster.nodes[0], "ops", tab);
  };

  beforeAll(async () => {
    const settings = { "gossip-port": "auto" };
    [cluster, browser] = await Promise.all([TestCluster.start({ settings }), launchBrowser()]);
    await cluster.newestLevel();
    await call(0, `acl setuser ops on >${PASSWORD} ~* +@all`);
    await cluster.caughtUp();
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.close();
  });
  afterEach(async () => {
    await user.page.close();
    expect(user.problems).toEqual([]);
  });

  it("merges the slow logs and the hot keys of all nodes", async () => {
    await open("Hot keys");
    await user.page.getByLabel("Duration").selectOption("600");
    await user.click("Start tracking");
    await user.page.getByText(/Tracking for .* on node1, node2, node3/).waitFor();
    for (const node of [1, 2]) {
      await call(node, "config set slowlog-log-slower-than 0");
      await call(node, "get wanted");
      await call(node, "config set slowlog-log-slower-than 10000");
    }
    await user.click("Stop");
    const ranking = user.page.getByRole("table", { name: "Keys by Network traffic" });
    await ranking.getByRole("row", { name: "wanted node2, node3" }).waitFor();
    await user.click("Slow log");
    for (const name of [/node2.*default.*get wanted/, /node3.*default.*get wanted/])
      await user.page.getByRole("row", { name }).waitFor();
  });

  it("shows the load of each user over all nodes, and the memory quotas", async () => {
    await cluster.call(0, "config", "set", "memory-quota", "café:* 1mb");
    await call(1, "set café:1 x");
    await cluster.caughtUp();
    await open("Users");
    const users = user.page.getByRole("table", { name: "Users" });
    await users.getByRole("row", { name: /^default [\d,]+ / }).waitFor();
    const quotas = user.page.getByRole("table", { name: "Memory quotas" });
    await quotas.getByRole("row", { name: /^café:\* noeviction node\d .* 1 0 0$/ }).waitFor();
  });

  it("runs a command on another node, in the database that was selected at the prompt", async () => {
    await open("Overview");
    await user.run("SELECT 2");
    await user.page.getByLabel("Node", { exact: true }).selectOption("On node2");
    expect(await user.run("CLIENT INFO")).toMatch(new RegExp(`db=2 .*user=ops`));
    expect(await user.run("CONFIG GET node-name")).toContain("node2");
    expect(await user.run("MULTI")).toContain("run only on this node");
  });

  it("updates the member table without losing the keyboard focus, and clears the load figures of a killed member", async () => {
    await open("Overview");
    const members = user.page.getByRole("table", { name: "Members" });
    const row = members.getByRole("row", { name: "node3" });
    const load = (): Promise<string> =>
      row
        .locator("td.number")
        .allTextContents()
        .then((cells) => cells.slice(1).join());
    await expect.poll(load).toMatch(/^\d+,\d+$/);
    await members.getByRole("link", { name: "node2" }).focus();
    await cluster.end(2, "SIGKILL");
    await row.getByText("not responding").waitFor();
    expect(await load()).toBe("–,–");
    expect(await row.getByRole("link").count()).toBe(0);
    expect(await user.page.evaluate("document.activeElement.textContent")).toBe("node2");
    await user.page.getByRole("status").getByText("No response from node3.").waitFor();
    await user.click("Slow log");
    await user.page.getByText("node3 is missing").waitFor();
    await user.page.getByRole("row", { name: /node2.*get wanted/ }).waitFor();
  });

  it("marks its data as out of date while the node that serves the console is unresponsive", async () => {
    await open("Overview");
    const members = user.page.getByRole("region", { name: "Members" });
    await members.getByRole("table").waitFor();
    process.kill(cluster.pid(0), "SIGSTOP");
    try {
      await user.page
        .getByRole("status")
        .getByText("The node does not respond. Last contact")
        .waitFor();
      await members.getByText("Out of date").waitFor();
    } finally {
      process.kill(cluster.pid(0), "SIGCONT");
    }
    await members.getByText("Out of date").waitFor({ state: "detached" });
  });
});
