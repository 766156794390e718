/** Tests the web console's key browser, memory, hot key and slow log views in a browser, against one real node. */
import type { Browser } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { ConsoleUser, launchBrowser, mayBeSkipped, PASSWORD } from "./harness/browser.ts";
import { TestCluster } from "./harness/cluster.ts";
import { eventually } from "./harness/eventually.ts";
import type { RespClient } from "./harness/resp-client.ts";

const MARKUP = "<img src=x onerror=alert(1)>";

describe.skipIf(mayBeSkipped)("The web console's data views", () => {
  let cluster: TestCluster;
  let browser: Browser;
  let client: RespClient;
  let user: ConsoleUser;

  const call = (line: string): Promise<unknown> => client.call(...line.split(" "));
  const open = async (name: string, tab?: string): Promise<void> => {
    user = await ConsoleUser.open(browser, cluster.nodes[0], name, tab);
  };

  beforeAll(async () => {
    [cluster, browser] = await Promise.all([TestCluster.start({ nodes: 1 }), launchBrowser()]);
    await cluster.newestLevel();
    client = await cluster.client(0);
    await call(`acl setuser ops on >${PASSWORD} ~* +@all`);
    await call(`acl setuser reader on >${PASSWORD} ~* +@read`);
    await call(`acl setuser shop on >${PASSWORD} ~shop:* +@read +@write -memory`);
  });
  afterAll(async () => {
    await browser?.close();
    await cluster?.close();
  });
  afterEach(async () => {
    await user.page.close();
    await call("flushall");
    expect(user.problems).toEqual([]);
  });

  it("show HTML markup, control characters and binary data as plain text, and save edited binary data intact", async () => {
    await client.call("set", MARKUP, MARKUP);
    await client.call("hset", "a\u202eb\n", MARKUP, MARKUP);
    const key = Buffer.from("bin\xff", "latin1");
    const value = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
    await client.call("set", key, value, "ex", "1000");
    await open("ops");
    await user.list.getByText(MARKUP).click();
    expect(await user.detail.getByLabel("Value").textContent()).toBe(MARKUP);
    await user.list.getByText(String.raw`a\xe2\x80\xaeb\x0a`).click();
    await user.click("Delete", user.row(MARKUP));
    await user.dialog.getByText(MARKUP).waitFor();
    expect(await user.page.locator("main img, dialog img").count()).toBe(0);
    await user.click("Cancel");
    await user.page.setViewportSize({ width: 360, height: 740 });
    expect(await user.page.evaluate("document.documentElement.scrollWidth")).toBe(360);

    await user.list.getByText(String.raw`bin\xff`).click();
    await user.click("Edit");
    await user.confirm("Save", `${await user.dialog.getByRole("textbox").inputValue()}é\\x00`);
    await client.call("set", "wanted", Buffer.concat([value, Buffer.from("é\0")]));
    expect(await client.call("digest", key)).toBe(await call("digest wanted"));
    expect(await client.call("ttl", key)).toBeGreaterThan(900);
    expect(await client.call("exists", "a\u202eb\n")).toBe(1);
  });

  it("show keys of every data type, without edit buttons for a read-only user", async () => {
    const types = [
      ['set k {"a":[1]}', /"a": \[\s+1\s+\]/],
      ["hset k field worth", "worth"],
      ["rpush k first", "first"],
      ["sadd k one", "one"],
      ["zadd k 2.5 one", "2.5"],
      ["xadd k 7-1 colour red", "colour: red"],
      [
        'json.set k $ {"n":18446744073709551615,"s":"a,\\"{"}',
        /"n": 18446744073709551615,\s+"s": "a,\\"{"/,
      ],
      ["vadd k values 2 0.5 2 one noquant", "0.5, 2"],
      ["bf.add k one", "Capacity"],
      ["cf.add k one", "Number of buckets"],
      ["cms.initbydim k 77 3", "77"],
      ["topk.reserve k 3;topk.add k often", "often"],
      ["tdigest.create k;tdigest.add k 42.5", "42.5"],
    ] as const;
    await open("reader");
    for (const [lines, text] of types) {
      await call("del k");
      for (const line of lines.split(";")) await call(line);
      await user.show("k", text);
      const buttons = await user.detail.getByRole("button").allTextContents();
      expect(
        buttons.filter((name) => name !== "Show"),
        lines,
      ).toEqual(["Reload"]);
    }
  });

  it("search by pattern, type and database, and group by prefix", async () => {
    await Promise.all(Array.from({ length: 450 }, (_, at) => call(`set user:${at} x`)));
    await call("hset user:all a b");
    await call("copy user:1 elsewhere db 3");
    await open("ops");
    await user.page.getByText(/keys so far/).waitFor();
    await eventually(async () => {
      const more = user.page.getByText("Scan more");
      if (await more.isVisible()) await more.dispatchEvent("click");
      expect(await user.list.locator("summary").textContent()).toBe("user: (451)");
    });
    await user.search("user:44?");
    expect(await user.list.getByRole("button").count()).toBe(10);
    await user.page.getByLabel("Type").selectOption("hash");
    await user.search("*");
    expect(await user.list.textContent()).toMatch(/^user:all hash · \d+ B$/);
    await user.page.getByLabel("Type").selectOption("");
    await user.page.getByRole("combobox", { name: "Database" }).selectOption("3");
    await user.list.getByText("elsewhere").click();
    await user.click("Delete key");
    await user.confirm("Delete");
    await user.page.getByText("0 keys", { exact: true }).waitFor();
    expect(await call("info keyspace")).not.toContain("db3");

    await user.click("Memory");
    await user.page.getByText("All 451 keys were measured").waitFor();
    await user.click("user:");
    expect(await user.page.getByLabel("Key or pattern").inputValue()).toBe("user:*");
  });

  it("edit collection elements and JSON documents without removing their expiry times", async () => {
    await call("hsetex h ex 1000 fields 1 name old");
    await call("rpush l same other same");
    await call("zadd z 1 member");
    await call('json.set j $ {"n":18446744073709551615,"s":"old"}');
    await call("expire j 1000");
    await open("ops");
    await user.show("h", "old");
    await user.click("Edit");
    await user.confirm("Save", "new");
    await user.click("Add");
    await user.confirm("Add", "more", "1");
    expect(await call("hmget h name more")).toEqual(["new", "1"]);
    expect(await call("httl h fields 1 name")).toEqual([
      expect.toSatisfy((ttl: number) => ttl > 900),
    ]);
    await user.show("l", "other");
    await user.click("Delete", user.row("same").last());
    await user.confirm("Delete");
    expect(await call("lrange l 0 -1")).toEqual(["same", "other"]);
    await user.show("z", "member");
    await user.click("Edit");
    await user.confirm("Save", "7");
    await user.click("Set expiry");
    await user.confirm("Save", "5000");
    expect([await call("zscore z member"), await call("ttl z")]).toEqual([
      "7",
      expect.closeTo(5000, -3),
    ]);
    await user.show("j", "old");
    await user.click("Edit");
    const text = await user.dialog.getByRole("textbox").inputValue();
    await user.confirm("Save", text.replace("old", "new"));
    expect(await call("json.get j")).toBe('{"n":18446744073709551615,"s":"new"}');
    expect(await call("ttl j")).toBeGreaterThan(900);
  });

  it("disable the buttons that change a whole key until it is read again after an edit", async () => {
    await call("set k old");
    await open("ops");
    await user.show("k", "old");
    await user.click("Edit");
    const reading = Promise.withResolvers<void>();
    await user.page.route("**/inspect", (route) => reading.promise.then(() => route.continue()));
    await user.confirm("Save", "new");
    const disabled = await user.detail.getByRole("button", { disabled: true }).allTextContents();
    await user.detail.getByRole("button", { name: "Delete key" }).click({ force: true });
    const dialogs = await user.dialog.count();
    reading.resolve();
    expect([disabled, dialogs]).toEqual([["Set expiry", "Delete key"], 0]);
    await user.click("Set expiry");
    await user.confirm("Save", "5000");
    expect(await call("ttl k")).toBeGreaterThan(4000);
    expect(await user.page.locator(":focus").textContent()).toBe("Set expiry");
    await user.page.unrouteAll({ behavior: "wait" });
  });

  it("refuse to overwrite a concurrent change, and keep the user's input in the dialog", async () => {
    await open("ops");
    const cases = [
      ["set k old", "set k theirs", "get k"],
      ["hset k f old", "hset k f theirs", "hget k f"],
      ["rpush k old", "lpush k theirs", "lindex k 0"],
      ['json.set k $ "old"', 'json.set k $ "theirs"', "json.get k"],
    ];
    for (const [create, change, read] of cases) {
      await call("del k");
      await call(create);
      await user.show("k", "old");
      await user.click("Edit");
      await user.dialog.getByRole("textbox").fill('"mine"');
      await call(change);
      await user.click("Save");
      await user.dialog.getByText("has changed or expired").waitFor();
      expect(await user.dialog.getByRole("textbox").inputValue()).toBe('"mine"');
      expect(await call(read)).toContain("theirs");
      await user.click("Cancel");
    }
  });

  it("show the full text of a long element on request", async () => {
    const long = `${"x".repeat(10_000)}end`;
    await open("reader");
    for (const line of [
      "sadd k short $",
      "xadd k 1-1 f $",
      "hset k $ v",
      "hset k f $",
      "rpush k a $",
      "zadd k 1 a 2 $",
      "vadd k values 2 1 1 $",
    ]) {
      await call("del k");
      await call(line.replace("$", long));
      await user.show("k", "truncated");
      await user.click("View");
      await user.dialog.waitFor();
      const boxes = await user.dialog.getByRole("textbox").all();
      expect((await Promise.all(boxes.map((box) => box.inputValue()))).join(), line).toContain(
        long,
      );
      await user.click("Close");
    }
  });

  it("delete a key or set its expiry only if it is unchanged since it was shown, or after a second confirmation", async () => {
    await open("ops");
    for (const [create, button, change, check, expected] of [
      ["set k old", "Delete key", "set k new", "get k", "new"],
      ["hset k f old", "Delete key", "hset k f new", "hget k f", "new"],
      ["sadd k old", "Delete key", "sadd k new", "scard k", 2],
      ["hset k f old", "Delete", "hset k f new", "hget k f", "new"],
      ["zadd k 1 old", "Delete", "zadd k 2 old", "zscore k old", "2"],
      ["set k old", "Set expiry", "set k new", "ttl k", -1],
      ["set k old ex 500", "Set expiry", "persist k", "ttl k", -1],
    ] as const) {
      await call("del k");
      await call(create);
      await user.show("k", "old");
      await user.click(button);
      await user.dialog.waitFor();
      if (button === "Set expiry") await user.dialog.getByRole("textbox").fill("9000");
      await call(change);
      await user.click(button === "Set expiry" ? "Save" : "Delete", user.dialog);
      await user.dialog.getByText("has changed or expired").waitFor();
      expect(await call(check), `${create}, ${change}`).toBe(expected);
      if (change !== "persist k") await user.click("Cancel");
    }
    await user.confirm("Save anyway");
    expect(await call("ttl k")).toBeGreaterThan(8000);
  });

  it("refuse to delete or expire a key after a same-length change to an element that is not on screen, but ignore changes to other keys", async () => {
    await call(`rpush k ${"old ".repeat(150).trim()}`);
    await open("ops");
    for (const [button, label, value] of [
      ["Delete key", "Delete", "new"],
      ["Set expiry", "Save", "now"],
    ]) {
      await user.show("k", "old");
      await user.click(button);
      if (label === "Save") await user.dialog.getByRole("textbox").fill("9000");
      await call(`lset k 140 ${value}`);
      await user.click(label, user.dialog);
      await user.dialog.getByText("has changed or expired").waitFor();
      expect(await call("ttl k")).toBe(-1);
      await user.click("Cancel");
    }
    await user.show("k", "old");
    await user.click("Delete key");
    // The server detects modified keys with a bounded table of recent changes. These writes to other keys would overflow that
    // table, which must not make `k` look modified.
    for (let round = 0; round < 10; round++) {
      const pairs = Array.from({ length: 10_000 }, (_, at) => [`other:${round}:${at}`, "x"]);
      await client.call("mset", ...pairs.flat());
    }
    await user.confirm("Delete");
    expect(await call("exists k")).toBe(0);
  });

  it("keep the exact expiry time if the expiry dialog is saved without an edit, and do not add an element to a key that has expired", async () => {
    await call("rpush k old");
    await call("expire k 1000");
    const expiry = await call("pexpiretime k");
    await open("ops");
    await user.show("k", "old");
    await user.click("Set expiry");
    await user.confirm("Save");
    expect(await call("pexpiretime k")).toBe(expiry);
    await user.click("Add");
    await user.dialog.getByRole("textbox").fill("new");
    await call("pexpire k 1");
    await eventually(async () => expect(await call("exists k")).toBe(0));
    await user.click("Add", user.dialog);
    await user.dialog.getByText("has changed or expired").waitFor();
    expect(await call("exists k")).toBe(0);
  });

  it("say that a write may have been saved if its reply is lost, and do not offer to repeat it", async () => {
    await call("rpush k old");
    await open("ops");
    await user.show("k", "old");
    await user.page.route("**/edit", async (route) => {
      await route.fetch();
      await route.abort();
    });
    await user.click("Add");
    await user.dialog.getByRole("textbox").fill("new");
    await user.click("Add", user.dialog);
    await user.dialog.getByText("may have been saved").waitFor();
    expect(await user.dialog.getByRole("button").allTextContents()).toEqual(["Close"]);
    await user.click("Close");
    await user.row("new").waitFor();
    expect(await call("lrange k 0 -1")).toEqual(["old", "new"]);
  });

  it("find a key whose name looks like a glob pattern, and return to that key after a reload and with the Back button", async () => {
    await call("mset cart[42] tea cart4 coffee");
    await open("ops");
    await user.show("cart[42]", "tea");
    await user.list.getByText("cart4", { exact: true }).click();
    await user.detail.getByText("coffee").waitFor();
    await user.page.reload();
    await user.detail.getByText("coffee").waitFor();
    expect(await user.page.getByLabel("Key or pattern").inputValue()).toBe("cart[42]");
    await user.page.goBack();
    await user.detail.getByText("tea").waitFor();
  });

  it("accept an escaped binary key at the prompt", async () => {
    await client.call("set", Buffer.from("bin\xff", "latin1"), "found");
    await open("ops", "Overview");
    expect(await user.run(String.raw`GET "bin\xff"`)).toBe('"found"');
  });

  it("find the one key that uses most of the memory, and show the share of memory that the measured keys do not explain", async () => {
    const pairs = Array.from({ length: 12_000 }, (_, at) => [`small:${at}`, "x".repeat(100)]);
    await client.call("mset", ...pairs.flat());
    // The large value goes into the key that SCAN returns last, because sampling would miss that key.
    let last = "";
    for (let cursor = "0", isFirst = true; isFirst || cursor !== "0"; isFirst = false) {
      const [next, names] = (await call(`scan ${cursor} count 5000`)) as [string, string[]];
      [cursor, last] = [next, names.at(-1) ?? last];
    }
    await client.call("set", last, "x".repeat(6_000_000));
    await open("ops", "Memory");
    await user.page
      .getByText(/All 12,000 keys were measured. The figures add up to 7.\d MiB/)
      .waitFor();
    await call("set elsewhere x");
    await call("setrange elsewhere 8000000 x");
    await call("move elsewhere 1");
    await user.click("Sample");
    await user.page.getByRole("row", { name: /unexplained 5\d%/ }).waitFor();
  });

  it("show a restricted user only the permitted values, and a NOPERM message for everything else", async () => {
    await call("mset shop:1 tea payroll secret");
    await call("acl log reset");
    await open("shop");
    await user.list.getByText("shop:1").click();
    await user.click("Edit");
    await user.confirm("Save", "coffee");
    expect(await call("get shop:1")).toBe("coffee");
    expect(await user.list.getByRole("button").allTextContents()).toEqual([
      "payroll ",
      "shop:1 string",
    ]);
    for (const tab of ["Memory", "Slow log", "Hot keys"]) {
      await user.click(tab);
      await user.page.getByRole("region", { name: tab }).getByText("NOPERM").waitFor();
    }
    expect(await call("acl log")).toEqual([]);
    await user.click("Keys");
    await user.show("payroll", "NOPERM");
    expect(await user.page.content()).not.toContain("secret");
    expect(await call("acl log")).toEqual([expect.arrayContaining(["shop", "payroll"])]);

    await call("client kill user shop");
    await user.click("Reload");
    await user.page.getByRole("button", { name: "Log in" }).waitFor();
    expect(await user.page.content()).not.toContain("payroll");
  });

  it("list keys whose values are on disk without reading those values", async () => {
    await call("config set maxdisk 1gb debug-spill-bytes 4096");
    await client.call("set", "large", "x".repeat(8192));
    const tiering = (): Promise<ReadonlyMap<string, string>> => cluster.info(0, "tiering");
    await eventually(async () => expect((await tiering()).get("tiering_cold_keys")).toBe("1"));
    const reads = async (): Promise<unknown> =>
      [...(await tiering())].filter(([name]) => /reads|hits|misses/.test(name));
    const before = await reads();
    await open("reader");
    await user.list.getByText("cold").waitFor();
    expect(await reads()).toEqual(before);
    await user.show("large", "8,192 bytes");
    expect(await reads()).not.toEqual(before);
    await call("config set maxdisk 0 debug-spill-bytes 0");
  });

  it("track hot keys", async () => {
    await open("ops", "Hot keys");
    await user.page.getByText("No keys have been tracked yet").waitFor();
    await user.page.getByLabel("Duration").selectOption("600");
    await user.click("Start tracking");
    await user.page.getByText("Tracking for").waitFor();
    await call("set quiet 1");
    await Promise.all(Array.from({ length: 200 }, () => client.call("incr", MARKUP)));
    await user.click("Stop");
    await user.page.getByText("Tracked for").waitFor();
    const ranking = user.page.getByRole("table", { name: "Keys by Network traffic" });
    expect(await ranking.getByRole("rowheader").allTextContents()).toEqual([MARKUP, "quiet"]);
  });

  it("show the slow log", async () => {
    await call("config set slowlog-log-slower-than 0");
    await client.call("set", MARKUP, "1");
    await call("config set slowlog-log-slower-than 10000");
    await open("ops", "Slow log");
    await user.page
      .getByRole("table", { name: "Slow commands" })
      .getByText(`set "${MARKUP}" 1`)
      .waitFor();
  });
});
