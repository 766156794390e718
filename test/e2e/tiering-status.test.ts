/**
 * Tests how a real node reports tiering in INFO, the metrics, `ferrite doctor` and KEY_INFO. Hot values are in memory, and cold
 * values are on disk.
 */
import { afterAll, beforeAll, expect, it } from "vitest";
import { FERRITE, TestCluster, until } from "./harness/cluster.ts";
import { eventually } from "./harness/eventually.ts";
import { runProgram } from "./harness/program.ts";

const VALUE = "v".repeat(4096);
const KEYS = 3000;

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start({ nodes: 1, settings: { maxmemory: "4mb", maxdisk: "64mb" } });
  await cluster.newestLevel();
  const client = await cluster.client(0);
  for (let first = 0; first < KEYS; first += 20) {
    const writes = Array.from({ length: 20 }, (_, at) => ["SET", `key:${first + at}`, VALUE]);
    const refused = (await Promise.all(client.pipeline(writes))).find((reply) => reply !== "OK");
    if (refused !== undefined) throw new Error(JSON.stringify(refused));
  }
  client.close();
  await until("the values are on disk", async () => (await fact("disk_bytes")) > 2000 * 4096);
});
afterAll(() => cluster?.close());

async function fact(name: string): Promise<number> {
  return Number((await cluster.info(0, "tiering")).get(`tiering_${name}`));
}

async function tierOf(key: string, command = "FERRICSTORE.KEY_INFO"): Promise<unknown> {
  const facts = (await cluster.call(0, command, key)) as readonly string[];
  return facts[facts.indexOf("hot_cache_status") + 1];
}

/**
 * Returns the first key from `key:<first>` on whose value is on disk. The search is needed because values move to disk only roughly
 * in order of age.
 */
async function coldKeyFrom(first: number): Promise<string> {
  for (let at = first; at < KEYS; at++) {
    if ((await tierOf(`key:${at}`)) === "cold") return `key:${at}`;
  }
  throw new Error("no key is cold");
}

async function doctor(): Promise<string> {
  const words = [FERRITE, "doctor", "--verbose", "--port", String(cluster.nodes[0].port)];
  return (await runProgram(process.execPath, words)).output.replaceAll(/\s+/g, " ");
}

it("KEY_INFO distinguishes cold values (on disk) from hot values (in memory) without a disk read", async () => {
  const key = await coldKeyFrom(0);
  expect(await tierOf(key, "KEYINFO")).toBe("cold");
  expect([await fact("cache_misses"), await fact("blocking_reads")]).toEqual([0, 0]);
  await cluster.call(0, "SET", key, "short");
  expect(await tierOf(key)).toBe("hot");
});

it("the hit rate is the share of lookups that needed no disk read, and CONFIG RESETSTAT does not reset it", async () => {
  const key = await coldKeyFrom(100);
  for (let read = 0; read < 4; read++) expect(await cluster.call(0, "GET", key)).toBe(VALUE);
  const lookups = Number((await cluster.info(0, "stats")).get("keyspace_hits"));
  await cluster.call(0, "CONFIG", "RESETSTAT");
  expect(await fact("cache_misses")).toBe(1);
  expect(await fact("hit_rate")).toBeCloseTo(1 - 1 / lookups, 3);
});

it("INFO and the metrics agree on hot, cold and reclaimable bytes", async () => {
  await cluster.call(0, "DEL", await coldKeyFrom(200));
  await eventually(async () => {
    const { host, httpPort } = cluster.nodes[0];
    const metrics = await (await fetch(`http://${host}:${httpPort}/metrics`)).text();
    for (const name of ["hot_bytes", "cold_bytes", "disk_bytes", "reclaimable_bytes"]) {
      expect(metrics).toContain(`\nferrite_tiering_${name} ${await fact(name)}\n`);
    }
    expect(await fact("cold_bytes")).toBe((await fact("cold_keys")) * VALUE.length);
  });
  expect(await fact("hot_bytes")).toBeLessThan(4 * 1024 * 1024);
  expect(await fact("reclaimable_bytes")).toBeGreaterThanOrEqual(VALUE.length);
});

it("`ferrite doctor` shows the tiering figures, and warns when the disk quota is nearly reached", async () => {
  const before = await doctor();
  expect(before).toMatch(/are hot, .* cold and .* reclaimable; the hit rate is \d+/);
  expect(before).not.toContain("config set max");
  expect(await cluster.call(0, "MEMORY", "DOCTOR")).not.toContain("maxmemory");
  const coldBytes = await fact("cold_bytes");
  await cluster.call(0, "CONFIG", "SET", "maxdisk", String(Math.ceil(1.05 * coldBytes)));
  expect(await doctor()).toMatch(/the quota is nearly reached.*config set maxdisk \d+mb/);
  await cluster.call(0, "CONFIG", "SET", "maxdisk", String(coldBytes));
  expect(await doctor()).toMatch(/the quota is reached/);
});
