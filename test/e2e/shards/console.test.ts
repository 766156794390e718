/** Tests the web console's data views in a browser, on a sharded cluster with very large values. */
import type { Browser } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { ConsoleUser, launchBrowser, mayBeSkipped, PASSWORD } from "../harness/browser.ts";
import { ShardedCluster } from "../harness/sharded-cluster.ts";

/** When this Redis version is announced, CLIENT LIST includes each client's command and byte counts, which a test below needs. */
const settings = { "announce-redis-version": "8.6.0" };

describe.skipIf(mayBeSkipped)("The web console of a sharded cluster", () => {
  let cluster: ShardedCluster;
  let browser: Browser;
  let user: ConsoleUser;

  const call = (line: string): Promise<unknown> => cluster.call(...line.split(" "));
  const open = async (name: string): Promise<void> => {
    user = await ConsoleUser.open(browser, cluster.nodes[0], name);
  };

  beforeAll(async () => {
    [cluster, browser] = await Promise.all([ShardedCluster.start({ settings }), launchBrowser()]);
    await call(`acl setuser ops on >${PASSWORD} ~* +@all`);
    await call(`acl setuser reader on >${PASSWORD} ~item:* +@read`);
    for (let at = 0; at < 20; at++) await call(`hset item:${at} name tea`);
    // The tests use the console of shard 0, so check that these keys belong to the other shard.
    expect([await cluster.ownerOf("{a}"), await cluster.ownerOf("item:1")]).toEqual([1, 1]);
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.close();
  });
  afterEach(async () => {
    await user.page.close();
    expect(user.problems).toEqual([]);
  });

  it("lists and measures the keys of all shards, and edits a key on another shard as the logged-in user", async () => {
    await open("ops");
    await user.page.getByText("20 keys", { exact: true }).waitFor();
    await user.list.getByText("item:1", { exact: true }).click();
    await user.click("Edit");
    await user.confirm("Save", "coffee");
    expect(await call("hget item:1 name")).toBe("coffee");
    const records = (await cluster.shards[1].call(0, "ferrite.audit", "recent", "20")) as string[];
    expect(records.map((record) => JSON.parse(record) as unknown)).toContainEqual(
      expect.objectContaining({ user: "ops", command: "console hsetex", outcome: "success" }),
    );
    await user.click("Memory");
    await user.page.getByText("All 20 keys were measured").waitFor();
  });

  it("routes a command at the prompt to its key's shard, except within a transaction", async () => {
    await open("ops");
    await user.click("Overview");
    await user.page.getByText("Every shard has a leader; all 2 members respond.").waitFor();
    expect(await user.run("HGET item:1 name")).toBe('"coffee"');
    expect(await user.run("WATCH item:1")).toMatch(/MOVED/);
    expect(await user.run("MULTI")).toBe("OK");
    expect(await user.run("DEL item:1")).toMatch(/MOVED/);
    expect(await user.run("DISCARD")).toBe("OK");
    expect(await call("exists item:1")).toBe(1);
    await user.page.getByLabel("Node", { exact: true }).selectOption("On s1n1");
    expect(await user.run("FERRITE.STATUS")).toContain("s1n1");
  });

  it("enforces a read-only user's ACL rules for keys on another shard", async () => {
    await call("set {a}payroll secret");
    await open("reader");
    await user.show("item:1", "name");
    expect(await user.detail.getByRole("button").allTextContents()).toEqual(["Reload"]);
    await user.show("{a}payroll", "NOPERM");
    await user.click("Overview");
    expect(await user.run("DEL item:1")).toMatch(/NOPERM/);
    const post = (path: string, data: unknown): ReturnType<typeof user.page.request.post> =>
      user.page.request.post(new URL(`console/${path}`, user.page.url()).href, {
        data,
        headers: { origin: new URL(user.page.url()).origin },
      });
    const edit = await post("edit", { key: "item:1", commands: [["DEL", "item:1"]] });
    expect([edit.status(), await call("exists item:1")]).toEqual([403, 1]);
    const read = await post("inspect", {
      shard: 1,
      commands: [["GETRANGE", "{a}payroll", "0", "9"]],
    });
    expect(await read.json()).toMatchObject({
      replies: [{ error: expect.stringMatching(/^NOPERM/) as unknown }],
    });
    expect(await (await post("inspect", { shard: 7, commands: [] })).json()).toEqual({
      error: "there is no shard 7",
    });
    expect(await cluster.shards[1].call(0, "acl", "log")).toContainEqual(
      expect.arrayContaining(["reader", "del"]),
    );
  });

  it(
    "needs no more commands to open a collection of a million elements than one of a hundred, and gets replies of bounded size",
    { timeout: 600_000 },
    async () => {
      const client = await cluster.shards[1].client(0);
      const fill = async (command: string, key: string, count: number): Promise<void> => {
        for (let from = 0; from < count; from += 10_000) {
          const numbers = Array.from({ length: Math.min(count, 10_000) }, (_, at) =>
            String(from + at),
          );
          await client.call(
            command,
            key,
            ...(/hset|zadd/.test(command) ? numbers.flatMap((n) => [n, n]) : numbers),
          );
        }
      };
      await open("ops");
      await user.search("nothing");
      /** Returns the number of commands that the shard runs, and of bytes that it sends, while the console opens a key. */
      const cost = async (key: string, text: string): Promise<readonly number[]> => {
        const counts = async (): Promise<number[]> => {
          // The node lists its own clients last.
          const line = ((await client.call("client", "list")) as string)
            .split("\n")
            .findLast((each) => /name=console-data .*user=ops/.test(each));
          return ["tot-cmds", "tot-net-out"].map((name) =>
            Number(new RegExp(`${name}=(\\d+)`).exec(line!)![1]),
          );
        };
        // Runs a search first, because the console's pooled connection may have closed while the collection was filled.
        await user.search("{a}none");
        const before = await counts();
        await user.show(key, text);
        return (await counts()).map((count, at) => count - before[at]);
      };
      for (const command of ["hset", "rpush", "sadd", "zadd"]) {
        await fill(command, "{a}small", 100);
        await fill(command, "{a}large", 1_000_000);
        const [smallCommands] = await cost("{a}small", "of 100 shown");
        const [commands, bytes] = await cost("{a}large", "of 1,000,000 shown");
        expect([commands, bytes < 8192], command).toEqual([smallCommands, true]);
        const first = await user.detail.getByRole("rowheader").first().textContent();
        await user.click("Next");
        await user.detail.getByRole("button", { name: "Previous" }).waitFor();
        expect(await user.detail.getByRole("rowheader").allTextContents()).not.toContain(first);
        await client.call("del", "{a}small", "{a}large");
      }
      const long = "x".repeat(20_000_000);
      await client.call("set", "{a}string", long);
      await client.call("json.set", "{a}json", "$", JSON.stringify({ name: "found", long }));
      expect((await cost("{a}string", "of 20,000,000; too large to edit"))[1]).toBeLessThan(
        270_000,
      );
      expect(await user.detail.getByRole("button", { name: "Edit" }).count()).toBe(0);
      expect((await cost("{a}json", "read only on request"))[1]).toBeLessThan(1024);
      await user.click("Show");
      await user.detail.getByText("The first 256 KiB of 19 MiB").waitFor();
      expect(await user.detail.getByRole("button", { name: "Edit" }).count()).toBe(0);
    },
  );

  it(
    "estimates memory use from a sample of keys, and limits the length of the key list",
    { timeout: 300_000 },
    async () => {
      // Deletes the large values, because they would make the console take a larger sample.
      await call("del {a}string {a}json");
      // The shards get different numbers of keys, so the estimate is right only if it weights each shard's sample separately.
      for (const [tag, count] of [
        ["{a}", 20_000],
        ["{b}", 5000],
      ] as const) {
        const pairs = Array.from({ length: count }, (_, at) => [`${tag}:${at}`, "x"]);
        await cluster.call("mset", ...pairs.flat());
      }
      await open("ops");
      await user.click("Memory");
      await user.page.getByText(/Estimated from 2,\d+ of 25,0\d\d keys/).waitFor();
      const keysOf = async (prefix: string): Promise<number> => {
        const cell = user.page.getByRole("row", { name: prefix }).getByRole("cell").nth(2);
        return Number((await cell.textContent())?.replace(",", ""));
      };
      expect([await keysOf("{a}:"), await keysOf("{b}:")]).toEqual([
        expect.closeTo(20_000, -3),
        expect.closeTo(5000, -3),
      ]);
      await user.click("Keys");
      const count = user.page.getByText(/keys( so far|; narrow the search)/);
      for (let clicks = 0; clicks < 100 && /so far/.test((await count.textContent())!); clicks++) {
        await user.click("Scan more");
      }
      expect(await count.textContent()).toMatch(/^10,\d+ keys; narrow/);
    },
  );

  it("lists the remaining keys while a shard is down, and names that shard", async () => {
    await cluster.shards[1].end(0, "SIGKILL");
    await open("ops");
    await user.page.getByText("shard 1 is unavailable").waitFor();
    await user.page.getByText(/keys so far/).waitFor();
    expect(await user.list.textContent()).toContain("{b}:");
    await user.page.getByRole("status").getByText("Shard 1 has no known leader.").waitFor();
  });
});
