/** Memory quotas, on real nodes. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import {
  QUOTA_PREFIX_BYTES_MAX,
  QUOTAS_MAX,
} from "../../../packages/node/src/engine/commands/quota-text.ts";
import { FERRITE, pause, TestCluster, until, type TestClusterOptions } from "../harness/cluster.ts";
import { eventually } from "../harness/eventually.ts";
import { runProgram } from "../harness/program.ts";
import { ShardedCluster } from "../harness/sharded-cluster.ts";
import { expectEqualStates, MEBIBYTE, startTiered } from "../tiering/tiered-data.ts";
import { addTenant, errorOf, ferrite, fill, infoOf, logIn } from "./tenants.ts";

const FULL = /^OOM the memory quota 'shop:\*' of 1048576 bytes /;

async function start(quotas: string, options: TestClusterOptions = {}): Promise<TestCluster> {
  const cluster = await TestCluster.start(options);
  onTestFinished(() => cluster.close());
  await cluster.newestLevel();
  expect(await cluster.call(0, "CONFIG", "SET", "memory-quota", quotas)).toBe("OK");
  await cluster.caughtUp();
  return cluster;
}

const usedBytes = async (cluster: TestCluster, node: number, scope: string): Promise<number> =>
  (await infoOf(cluster, node, "quotas", scope))["used_bytes"];

it("a full quota refuses only its own growth, also after a restart and a restore", async () => {
  const cluster = await start("shop:* 1mb");
  await addTenant(cluster, "shop");
  const clients = await Promise.all([0, 1, 2].map((node) => logIn(cluster, node, "shop")));
  const [shop] = clients;
  await shop.call("RPUSH", "shop:waiting", "job");
  const errors = (
    await Promise.all(clients.map((client, at) => fill(client, `shop:${at}:`, 1000)))
  ).flat();
  const refused = errors.filter((error) => error !== null);
  expect(refused.length).toBeGreaterThan(1800);
  expect(refused.filter((error) => !FULL.test(error))).toEqual([]);
  await cluster.caughtUp();
  const used = await usedBytes(cluster, 0, "shop:*");
  expect(used / MEBIBYTE).toBeCloseTo(1, 2);
  expect(await infoOf(cluster, 2, "quotas", "shop:*")).toMatchObject({
    used_bytes: used,
    keys: 1 + errors.length - refused.length,
    refused_writes: refused.length,
  });

  expect(await cluster.call(1, "SET", "other", "x".repeat(2 * MEBIBYTE))).toBe("OK");
  expect(errorOf(await cluster.call(1, "COPY", "other", "shop:copy"))).toMatch(FULL);
  const script = "return redis.call('SET', KEYS[1], 1)";
  expect(errorOf(await shop.call("EVAL", script, "1", "shop:new"))).toContain("memory quota");
  expect(await shop.call("LMOVE", "shop:waiting", "shop:active", "LEFT", "RIGHT")).toBe("job");
  expect(await shop.call("RENAME", "shop:active", "shop:done")).toBe("OK");
  await expectEqualStates(cluster);

  const backup = join(cluster.directory, "backup");
  expect(await ferrite(cluster, 0, "backup", backup)).toMatchObject({ exitCode: 0 });
  const restored = await TestCluster.prepare({ nodes: 1 });
  onTestFinished(() => restored.close());
  await runProgram(process.execPath, [FERRITE, "restore", backup, ...restored.flags(0)]);
  restored.spawn(0);
  await cluster.endAll();
  for (const { index } of cluster.nodes) cluster.spawn(index);
  for (const each of [restored, cluster]) {
    await each.ready(0);
    expect(errorOf(await each.call(0, "SET", "shop:new", "1"))).toMatch(FULL);
    expect(await each.call(0, "FERRITE.DELETE", "shop:?:*")).toBe(errors.length - refused.length);
    expect(await each.call(0, "SET", "shop:new", "1")).toBe("OK");
  }
});

it("one request cannot take a quota far beyond its limit, and changes nothing", async () => {
  const cluster = await start("shop:* 1mb db1 1mb", { nodes: 1 });
  const large = "x".repeat(2 * MEBIBYTE);
  await cluster.call(0, "SET", "other", large);
  const requests = [
    ["SET", "shop:a", large],
    ["SETRANGE", "shop:a", "9000000", "x"],
    ["COPY", "other", "shop:a"],
    ["RENAME", "other", "shop:a"],
    ["MOVE", "other", "1"],
    ["EVAL", "return redis.call('RENAMENX', 'other', 'shop:a')", "0"],
    ["EVAL", "for i = 1, 5000 do redis.call('SET', 'shop:' .. i, ('x'):rep(1000)) end", "0"],
  ];
  for (const words of requests)
    expect(errorOf(await cluster.call(0, ...words)), words[0]).toMatch(/quota '(shop:\*|db1)'/);
  expect(await cluster.call(0, "KEYS", "*")).toEqual(["other"]);
});

it("a cache evicts only its own keys, the least recently used first, beside a queue", async () => {
  const cluster = await start("cache:* 2mb allkeys-lru db1 1mb volatile-ttl");
  const [writer, reader] = [await cluster.client(1), await cluster.client(2)];
  await fill(writer, "queue:", 500);
  await writer.call("SET", "cache:popular", "1");
  await fill(writer, "cache:old:", 1500);
  // Ages are coarse, and a follower reports its reads to the leader with a delay.
  await pause(3000);
  await reader.call("GET", "cache:popular");
  await pause(3000);
  await fill(writer, "cache:new:", 1200);
  await eventually(async () =>
    expect(((await reader.call("KEYS", "cache:old:*")) as string[]).length).toBeLessThan(1000),
  );
  expect(await reader.call("GET", "cache:popular")).toBe("1");
  expect(new Set(await fill(writer, "cache:more:", 8000))).toEqual(new Set([null]));
  await eventually(async () =>
    expect(await usedBytes(cluster, 0, "cache:*")).toBeLessThanOrEqual(2 * MEBIBYTE),
  );
  expect(await usedBytes(cluster, 0, "cache:*")).toBeGreaterThan(1.5 * MEBIBYTE);
  expect((await infoOf(cluster, 0, "quotas", "cache:*"))["evicted_keys"]).toBeGreaterThan(7000);
  expect(await reader.call("KEYS", "queue:*")).toHaveLength(500);

  await writer.call("SELECT", "1");
  await fill(writer, "lasting:", 500);
  expect(new Set(await fill(writer, "cache:", 3000, { options: ["EX", "999"] }))).toEqual(
    new Set([null]),
  );
  expect(await writer.call("KEYS", "lasting:*")).toHaveLength(500);
  expect((await fill(writer, "more:", 1500)).at(-1)).toMatch(/^OOM the memory quota 'db1'/);
  await expectEqualStates(cluster);
});

it("a quota counts and evicts the values that are on disk", async () => {
  const cluster = await startTiered();
  onTestFinished(() => cluster.close());
  await cluster.call(0, "CONFIG", "SET", "memory-quota", "shop:* 10mb cache:* 10mb allkeys-lru");
  const client = await cluster.client(1);
  const errors = await fill(client, "shop:", 4000, { bytes: 4000 });
  expect(errors.at(-1)).toMatch(/^OOM the memory quota 'shop:\*'/);
  expect(new Set(await fill(client, "cache:", 6000, { bytes: 4000 }))).toEqual(new Set([null]));
  await eventually(async () => {
    for (const scope of ["shop:*", "cache:*"])
      expect((await usedBytes(cluster, 2, scope)) / (10 * MEBIBYTE)).toBeCloseTo(1, 1);
  });
  const memory = await cluster.info(2, "memory");
  expect(Number(memory.get("used_memory_dataset"))).toBeLessThan(6 * MEBIBYTE);
  await expectEqualStates(cluster);
});

it("each shard has the quota, and a slot move takes its keys' memory along", async () => {
  const sharded = await ShardedCluster.start({ shards: 1 });
  onTestFinished(() => sharded.close());
  const [first] = sharded.shards;
  await first.call(0, "CONFIG", "SET", "memory-quota", "shop:* 4mb");
  await fill(await first.client(0), "shop:", 1000);
  const lists = "for i = 1, 3000 do redis.call('RPUSH', KEYS[1], ('x'):rep(100)) end";
  for (const key of ["shop:a", "shop:b", "shop:c", "shop:d"])
    await first.call(0, "EVAL", lists, "1", key);
  const before = await infoOf(first, 0, "quotas", "shop:*");
  const second = await sharded.addShard();
  await sharded.rebalance();
  await eventually(async () => {
    const [one, other] = await Promise.all(
      [first, second].map((shard) => infoOf(shard, 0, "quotas", "shop:*")),
    );
    expect(other["keys"]).toBeGreaterThan(300);
    expect(one["keys"] + other["keys"]).toBe(1004);
    expect((one["used_bytes"] + other["used_bytes"]) / before["used_bytes"]).toBeCloseTo(1, 1);
  });
  const deleted = await Promise.all(
    [first, second].map((shard) => shard.call(0, "FERRITE.DELETE", "shop:*")),
  );
  expect(Number(deleted[0]) + Number(deleted[1])).toBe(1004);
  for (const shard of [first, second]) expect(await usedBytes(shard, 0, "shop:*")).toBe(0);
});

it("quotas come from lines of the configuration file, and CONFIG REWRITE keeps a changed list", async () => {
  const cluster = await TestCluster.prepare({ nodes: 1 });
  onTestFinished(() => cluster.close());
  const file = join(cluster.directory, "ferrite.conf");
  writeFileSync(file, "memory-quota café:* 1kb\r\nmemory-quota db2 1mb allkeys-lfu\r\n");
  const startNode = async () => {
    cluster.spawnWith(0, [file, ...cluster.flags(0)], cluster.directory);
    await cluster.ready(0);
    await cluster.newestLevel();
  };
  const quotas = async () => (await cluster.call(0, "CONFIG", "GET", "memory-quota")) as string[];
  await startNode();
  await until("the quotas are committed", async () => (await quotas())[1] !== "");
  const escaped = String.raw`caf\xc3\xa9:*`;
  expect((await quotas())[1]).toBe(`${escaped} 1024 noeviction db2 1048576 allkeys-lfu`);
  expect(errorOf(await cluster.call(0, "SET", "café:1", "x".repeat(5000)))).toContain(escaped);

  await cluster.call(0, "CONFIG", "SET", "memory-quota", "café:* 2kb");
  expect(await cluster.call(0, "CONFIG", "REWRITE")).toBe("OK");
  expect(readFileSync(file, "utf8")).not.toContain("db2");
  await cluster.end(0, "SIGTERM");
  await startNode();
  expect((await quotas())[1]).toBe(`${escaped} 2048 noeviction`);

  const many = Array.from({ length: QUOTAS_MAX + 1 }, (_, at) => `${at}:* 1mb`).join(" ");
  for (const [text, message] of [
    ["shop: 1mb", "is neither a prefix with one final *"],
    ["a*b* 1mb", "is neither a prefix with one final *"],
    ["db16 1mb", "nor db0 to db15"],
    ["shop:*", "needs a size above 0"],
    ["shop:* 1mb lru", "nor an eviction policy"],
    [`${"p".repeat(QUOTA_PREFIX_BYTES_MAX + 1)}* 1mb`, "has at most 256 bytes"],
    [many, "at most 1000 quotas"],
  ])
    expect(errorOf(await cluster.call(0, "CONFIG", "SET", "memory-quota", text))).toContain(
      message,
    );
  expect((await quotas())[1]).toBe(`${escaped} 2048 noeviction`);
  const most = many.slice(0, many.lastIndexOf(`${QUOTAS_MAX}:*`));
  expect(await cluster.call(0, "CONFIG", "SET", "memory-quota", most)).toBe("OK");
});
