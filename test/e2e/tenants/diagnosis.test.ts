/** The tools name the user, the quota or the prefix that causes trouble. */
import { afterEach, beforeEach, expect, it } from "vitest";
import { TestCluster, until } from "../harness/cluster.ts";
import { addTenant, ENDLESS_SCRIPT, errorOf, ferrite, fill, infoOf, logIn } from "./tenants.ts";

let cluster: TestCluster;

beforeEach(async () => {
  cluster = await TestCluster.start();
  await cluster.newestLevel();
  for (const name of ["shop", "blog"]) await addTenant(cluster, name);
});
afterEach(() => cluster.close());

it("INFO and the metrics have each user's load and each quota, and an application sees only its own", async () => {
  await cluster.call(0, "CONFIG", "SET", "memory-quota", "shop:* 1mb blog:* 2mb allkeys-lru");
  const [shop, blog] = [await logIn(cluster, 1, "shop"), await logIn(cluster, 1, "blog")];
  await Promise.all([fill(shop, "shop:", 200), fill(blog, "blog:", 10)]);
  await shop.call("INCR", "shop:1");
  await shop.call("GET", "shop:1");
  const load = await infoOf(cluster, 1, "userstats", "shop");
  expect(load["errors"]).toBe(1);
  expect(load["commands"]).toBeGreaterThanOrEqual(202);
  expect(load["net_input_bytes"]).toBeGreaterThan(200_000);
  expect(load["net_output_bytes"]).toBeGreaterThan(2000);
  expect(load["work_usec"]).toBeGreaterThan(0);
  const own = await shop.call("INFO", "userstats", "quotas");
  expect(own).toMatch(/name=shop,.*scope=shop:\*,/s);
  expect(own).not.toContain("blog");

  const response = await fetch(`http://127.0.0.1:${cluster.nodes[1].httpPort}/metrics`);
  expect((await response.text()).split("\n")).toEqual(
    expect.arrayContaining([
      'ferrite_user_errors_total{user="shop"} 1',
      'ferrite_quota_keys{quota="shop:*"} 200',
      'ferrite_quota_limit_bytes{quota="blog:*",policy="allkeys-lru"} 2097152',
    ]),
  );
});

it("the doctor names the user of a slow script that was sent to another node", async () => {
  await addTenant(cluster, "shop", "work-limit=1500");
  const shop = await logIn(cluster, 2, "shop");
  const sha = (await shop.call("SCRIPT", "LOAD", ENDLESS_SCRIPT)) as string;
  expect(errorOf(await shop.call("EVALSHA", sha, "0"))).toContain("work limit");
  const [entry] = (await cluster.call(2, "SLOWLOG", "GET", "1", "WITHUSERS")) as unknown[][];
  expect([entry[3], entry[6]]).toEqual([["EVALSHA", sha, "0"], "shop"]);
  expect(((await cluster.call(2, "SLOWLOG", "GET", "1")) as unknown[][])[0]).toHaveLength(6);
  const { output } = await ferrite(cluster, 0, "doctor");
  expect(output).toContain(`the user shop ran the script ${sha}`);
});

it("while writes fail with OOM, the doctor fails and names the largest prefix, and the status is not healthy", async () => {
  await fill(await logIn(cluster, 1, "shop"), "shop:", 2000, { bytes: 10_000 });
  await fill(await logIn(cluster, 1, "blog"), "blog:", 100);
  await cluster.call(0, "CONFIG", "SET", "maxmemory", "8mb");
  const isRefused = async () => errorOf(await cluster.call(0, "SET", "k", "1")) !== null;
  await until("writes fail", isRefused);
  const doctor = await ferrite(cluster, 0, "doctor");
  expect(doctor.exitCode).toBe(1);
  expect(doctor.output).toMatch(/writes fail with OOM.*largest prefixes are shop:\* \(.*blog:\*/s);
  const status = await ferrite(cluster, 0, "status");
  expect(status.output).toContain("rejects writes that need memory");
  expect(status.output).toContain(": not healthy");

  await cluster.call(0, "FERRITE.DELETE", "shop:*");
  await until("writes succeed", async () => !(await isRefused()));
  await cluster.caughtUp();
  expect((await ferrite(cluster, 0, "doctor")).exitCode).toBe(0);
  expect((await ferrite(cluster, 0, "status")).output).toContain(": healthy");
});

it("while a quota refuses writes, the doctor fails and names the quota and the user", async () => {
  await cluster.call(0, "CONFIG", "SET", "memory-quota", "shop:* 100kb");
  const shop = await logIn(cluster, 1, "shop");
  await fill(shop, "shop:", 200);
  const state = { isWriting: true };
  const writing = until("the tools have run", async () => {
    await shop.call("SET", "shop:new", "1");
    return !state.isWriting;
  });
  const [doctor, status] = [
    await ferrite(cluster, 0, "doctor"),
    await ferrite(cluster, 0, "status"),
  ];
  state.isWriting = false;
  await writing;
  expect(doctor.exitCode).toBe(1);
  expect(doctor.output).toContain("the memory quota shop:* refuses writes of the user shop");
  expect(status.output).toMatch(/: not healthy.*a memory quota is full/s);
});
