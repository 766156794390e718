/** What the user of one application can see of another, and how much time it can take. */
import { afterAll, beforeAll, beforeEach, expect, it } from "vitest";
import { pause, TestCluster, until } from "../harness/cluster.ts";
import { eventually } from "../harness/eventually.ts";
import type { RespClient } from "../harness/resp-client.ts";
import { addTenant, ENDLESS_SCRIPT, errorOf, ferrite, fill, infoOf, logIn } from "./tenants.ts";

let cluster: TestCluster;
let shop: RespClient;
let blog: RespClient;
const admin = (...words: string[]) => cluster.call(0, ...words);
const library = (name: string, result: number): string =>
  `#!lua name=${name}\nredis.register_function('${name}', function() return ${result} end)`;

beforeAll(async () => {
  cluster = await TestCluster.start();
  await cluster.newestLevel();
});
beforeEach(async () => {
  await admin("FLUSHALL");
  for (const name of ["shop", "blog"]) await addTenant(cluster, name);
  [shop, blog] = [await logIn(cluster, 1, "shop"), await logIn(cluster, 2, "blog")];
  return () => [shop, blog].forEach((client) => client.close());
});
afterAll(() => cluster?.close());

it("SCAN, KEYS and RANDOMKEY return only the user's own keys, also in scripts and transactions", async () => {
  await addTenant(cluster, "shop", "+keys", "%R~shared:*");
  await fill(blog, "blog:", 5000, { bytes: 1 });
  expect(await shop.call("RANDOMKEY")).toBeNull();
  await admin("MSET", "shop:1", "1", "shared:1", "1");
  await cluster.caughtUp();
  const sorted = async (...words: string[]) =>
    ((await shop.call(...words)) as string[]).flat().toSorted();
  const own = ["shared:1", "shop:1"];
  expect(await sorted("KEYS", "*")).toEqual(own);
  expect(await sorted("SCAN", "0", "COUNT", "9999")).toEqual(["0", ...own]);
  for (const name of ["EVAL", "EVAL_RO"])
    expect(await sorted(name, "return redis.call('KEYS', '*')", "0")).toEqual(own);
  const queued = shop.pipeline([["MULTI"], ["INCR", "shop:1"], ["KEYS", "*"], ["EXEC"]]);
  expect(((await queued[3]) as string[][])[1].toSorted()).toEqual(own);
  for (let draw = 0; draw < 20; draw++) expect(own).toContain(await shop.call("RANDOMKEY"));
  expect(await admin("KEYS", "*")).toHaveLength(5002);
});

it("broadcast tracking names only the user's own keys", async () => {
  await addTenant(cluster, "shop", "&__redis__:invalidate");
  const listener = await logIn(cluster, 1, "shop");
  const id = JSON.stringify(await listener.call("CLIENT", "ID"));
  await listener.call("SUBSCRIBE", "__redis__:invalidate");
  expect(await shop.call("CLIENT", "TRACKING", "ON", "BCAST", "REDIRECT", id)).toBe("OK");
  const message = listener.next();
  await blog.call("SET", "blog:secret", "1");
  await admin("MSET", "blog:other", "1", "shop:1", "1");
  expect(await message).toEqual(["message", "__redis__:invalidate", ["shop:1"]]);
  listener.close();
});

it("FERRITE.DELETE removes only keys that the user may write", async () => {
  await addTenant(cluster, "shop", "%R~blog:*");
  await Promise.all([fill(shop, "shop:", 300), fill(blog, "blog:", 200)]);
  expect(errorOf(await shop.call("FLUSHDB"))).toMatch(/^NOPERM/);
  expect(await shop.call("FERRITE.DELETE", "shop:1?")).toBe(10);
  expect(await shop.call("FERRITE.DELETE", "*")).toBe(290);
  await addTenant(cluster, "shop", "-unlink");
  expect(errorOf(await shop.call("FERRITE.DELETE", "*"))).toMatch(/^NOPERM/);
  await addTenant(cluster, "shop", "allkeys");
  expect(errorOf(await shop.call("FERRITE.DELETE", "*"))).toContain("the permission for FLUSHDB");
  expect(await admin("DBSIZE")).toBe(200);
});

it("an application cannot replace or delete another's function library, also after a restart", async () => {
  expect(await shop.call("FUNCTION", "LOAD", library("cart", 1))).toBe("cart");
  await admin("SAVE");
  await cluster.end(0, "SIGKILL");
  cluster.spawn(0);
  await cluster.ready(0);
  const other = await logIn(cluster, 0, "blog");
  for (const words of [["LOAD", "REPLACE", library("cart", 2)], ["DELETE", "cart"], ["FLUSH"]]) {
    expect(errorOf(await other.call("FUNCTION", ...words))).toBe(
      "NOPERM the library 'cart' belongs to another user",
    );
  }
  expect(await other.call("FUNCTION", "LOAD", "REPLACE", library("cart", 1))).toBe("cart");
  expect(await shop.call("FUNCTION", "LOAD", "REPLACE", library("cart", 3))).toBe("cart");
  expect(await other.call("FCALL", "cart", "0")).toBe(3);
  expect(await admin("FUNCTION", "DELETE", "cart")).toBe("OK");
  other.close();
});

it("an import is administrative and audited, counts towards ops-per-sec, and keeps only its own expired keys", async () => {
  expect(errorOf(await shop.call("FERRITE.IMPORT", "BEGIN", "i"))).toMatch(/^NOPERM/);
  await addTenant(cluster, "shop", "+ferrite.import", "ops-per-sec=5");
  expect(await shop.call("FERRITE.IMPORT", "BEGIN", "i")).toBe("OK");
  const writes = Array.from({ length: 20 }, (_, at) => ["5", "SET", `shop:${at}`, "1", "PX", "50"]);
  expect(await shop.call("FERRITE.IMPORT", "APPLY", "i", "0", "1", ...writes.flat())).toBe("OK");
  expect(errorOf(await shop.call("GET", "shop:1"))).toContain("ops-per-sec");
  await fill(blog, "blog:", 500, { options: ["PX", "50"] });
  const keyCount = async () => (await cluster.info(0, "keyspace")).get("db0")?.split(",")[0];
  await until("the other keys are removed", async () => (await keyCount()) === "keys=20");
  await eventually(async () =>
    expect((await ferrite(cluster, 1, "audit", "tail")).output).toMatch(
      /shop.*ferrite\.import.apply/i,
    ),
  );
  expect(await keyCount()).toBe("keys=20");
  await admin("FERRITE.IMPORT", "END", "i");
  await until("the imported keys are removed", async () => (await keyCount()) === undefined);
});

it("work-limit stops a user's reads, writes and scripts, and nobody else's", async () => {
  await admin("EVAL", "for i = 1, 50000 do redis.call('SADD', 'shop:set', i) end", "0");
  await addTenant(cluster, "shop", "work-limit=2");
  expect(await admin("ACL", "GETUSER", "shop")).toEqual(expect.arrayContaining(["work-limit", 2]));
  for (const words of [
    ["SUNION", "shop:set", "shop:set"],
    ["SUNIONSTORE", "shop:copy", "shop:set"],
    ["EVAL", ENDLESS_SCRIPT, "0"],
    ["EVAL_RO", ENDLESS_SCRIPT, "0"],
  ])
    expect(errorOf(await shop.call(...words))).toMatch(
      /the work limit of 2 ms.*the user's work-limit/,
    );
  expect(await cluster.call(1, "SUNIONSTORE", "shop:copy", "shop:set")).toBe(50_000);
});

it("a pipeline of endless scripts gets the whole work limit only for its first", async () => {
  await addTenant(cluster, "shop", "work-limit=80");
  const endless = Array.from({ length: 12 }, () => ["EVAL", ENDLESS_SCRIPT, "0"]);
  const replies = await Promise.all(shop.pipeline(endless));
  const limits = replies.map((reply) =>
    Number(/the work limit of (\d+)/.exec(errorOf(reply)!)![1]),
  );
  expect(limits[0]).toBe(80);
  expect(limits.filter((limit) => ![80, 20, 5].includes(limit))).toEqual([]);
  expect(errorOf(await shop.call(...endless[0]))).toContain("work limit of 80 ms");
});

it("a user beyond its work-per-sec waits without errors, and a user alone without it never does", async () => {
  await addTenant(cluster, "shop", "work-per-sec=20");
  const busy = ["EVAL", "for i = 1, 2e6 do end return 1", "0"];
  await pause(1500);
  for (let count = 0; count < 10; count++) expect(await blog.call(...busy)).toBe(1);
  expect(await infoOf(cluster, 2, "userstats", "blog")).toMatchObject({ waited_usec: 0 });
  const before = await infoOf(cluster, 1, "userstats", "shop");
  await until("the user has waited", async () => {
    expect(await shop.call(...busy)).toBe(1);
    return (await infoOf(cluster, 1, "userstats", "shop"))["waited_usec"] > before["waited_usec"];
  });
});
