/** Expiring set members and the marks of BLESS, together with eviction, tiering, shards, a restart and every kind of copy. */
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { FIELD_SET_BYTES_MAX } from "../../../packages/node/src/server/commands/himport.ts";
import { startImport } from "../../compat/migration/sources.ts";
import { FERRITE, TestCluster, type TestClusterOptions } from "../harness/cluster.ts";
import { eventually } from "../harness/eventually.ts";
import { runProgram } from "../harness/program.ts";
import type { RespValue } from "../harness/resp-client.ts";
import { ShardedCluster } from "../harness/sharded-cluster.ts";
import { errorOf, ferrite } from "../tenants/tenants.ts";
import { expectEqualStates, forKeys, range, tieringInfo, valueOf } from "../tiering/tiered-data.ts";

const LATER = "4102444800000";
const MEMBERS = range(0, 3000);

type Call = (...words: string[]) => Promise<RespValue>;

async function start(options: TestClusterOptions = { nodes: 1 }): Promise<[TestCluster, Call]> {
  const cluster = await TestCluster.start(options);
  onTestFinished(() => cluster.close());
  await cluster.newestLevel();
  return [cluster, (...words) => cluster.call(0, ...words)];
}

/** The slot of the tag `a` moves to a second shard. */
async function fill(cluster: TestCluster): Promise<void> {
  await cluster.call(0, "SADDEX", "{a}small", "PXAT", LATER, "MEMBERS", "1", "member");
  const replies = await forKeys(cluster, 0, MEMBERS, (at) =>
    at % 10 < 9
      ? ["SADD", "{a}large", valueOf(at)]
      : ["SADDEX", "{a}large", "PXAT", LATER, "MEMBERS", "1", valueOf(at)],
  );
  expect(replies.filter((reply) => errorOf(reply) !== null)).toEqual([]);
  await cluster.call(0, "MSET", "{a}lock", "1", "{a}plain", "1");
  for (const key of ["{a}lock", "{a}large"]) await cluster.call(0, "BLESS", "SET", key, "NO-EVICT");
}

async function expectData(call: Call): Promise<void> {
  const last = [valueOf(2998), valueOf(2999)];
  expect([
    await call("SPEXPIRETIME", "{a}small", "MEMBERS", "1", "member"),
    await call("SPEXPIRETIME", "{a}large", "MEMBERS", "2", ...last),
    await call("SCARD", "{a}large"),
    ...(await Promise.all(
      ["lock", "large", "plain"].map((key) => call("BLESS", "GET", `{a}${key}`)),
    )),
  ]).toEqual([
    [Number(LATER)],
    [-1, Number(LATER)],
    MEMBERS.length,
    ["NO-EVICT"],
    ["NO-EVICT"],
    [],
  ]);
}

it("expiry times and marks survive the disk, a slot move and a restart, and members on disk expire", async () => {
  const cluster = await ShardedCluster.start({
    shards: 1,
    settings: { maxmemory: "8mb", maxdisk: "1gb" },
  });
  onTestFinished(() => cluster.close());
  await cluster.call("CONFIG", "SET", "maxdisk", "1gb");
  await fill(cluster.shards[0]);
  await cluster.addShard();
  await cluster.rebalance();
  const owner = cluster.shards[await cluster.ownerOf("{a}large")];
  expect([owner === cluster.shards[1], (await tieringInfo(owner, 0, "cold_bytes")) > 0]).toEqual([
    true,
    true,
  ]);
  await owner.endAll();
  await cluster.startShard(1);
  await expectData((...words) => owner.call(0, ...words));
  await forKeys(
    owner,
    0,
    MEMBERS.filter((at) => at % 10 === 9),
    (at) => ["SPEXPIRE", "{a}large", "2000", "MEMBERS", "1", valueOf(at)],
  );
  await eventually(async () =>
    expect(await owner.call(0, "INFO", "keyspace")).toMatch(/keys=4,.*subexpiry=1/),
  );
  expect(await owner.call(0, "SCARD", "{a}large")).toBe(0.9 * MEMBERS.length);
  await expectEqualStates(owner);
});

it("a backup, an export and both kinds of live import carry expiry times and marks, and an export for Redis 8.8 reports what it lacks", async () => {
  const [source, callSource] = await start();
  const [target, call] = await start();
  const from = ["--from", `redis://127.0.0.1:${source.nodes[0].port}`];
  const job = startImport([...from, "--port", String(target.nodes[0].port), "--follow"]);
  await job.says("all keys are copied");
  await fill(source);
  expect(await job.stop(), job.world.errors).toBe(0);
  await expectData(call);
  const file = join(source.directory, "dump.rdb");
  const older = await ferrite(source, 0, "export", `${file}.old`, "--for", "8.8");
  expect([older.exitCode, older.output]).toEqual([
    2,
    expect.stringMatching(/^(?=.*members of 2 sets)(?=.*2 keys from eviction)/s),
  ]);
  expect(await ferrite(source, 0, "export", file)).toMatchObject({ exitCode: 0 });
  for (const words of [[file], from, [...from, "--scan"]]) {
    await call("FLUSHALL");
    expect(await ferrite(target, 0, "import", ...words)).toMatchObject({ exitCode: 0 });
    await expectData(call);
  }
  await callSource("SPERSIST", "{a}large", "MEMBERS", "1", valueOf(9));
  expect((await ferrite(target, 0, "import", ...from, "--compare")).output).toContain(
    'Different value: 1 key: "{a}large"',
  );

  const backup = join(source.directory, "backup");
  expect(await ferrite(source, 0, "backup", backup)).toMatchObject({ exitCode: 0 });
  const restored = await TestCluster.prepare({ nodes: 1 });
  onTestFinished(() => restored.close());
  await runProgram(process.execPath, [FERRITE, "restore", backup, ...restored.flags(0)]);
  restored.spawn(0);
  await restored.ready(0);
  await expectData((...words) => restored.call(0, ...words));
});

it("undo restores expiry times and marks", async () => {
  const [cluster, call] = await start();
  await fill(cluster);
  await call(
    "EVAL",
    "redis.call('DEL', '{a}small', '{a}large', '{a}lock') redis.call('BLESS', 'SET', '{a}plain', 'NO-EVICT')",
    "0",
  );
  const { output } = await ferrite(cluster, 0, "history", "{a}lock");
  const [, id] = /^(\S+) .* EVAL /m.exec(output)!;
  expect(await ferrite(cluster, 0, "undo", id)).toMatchObject({ exitCode: 0 });
  await expectData(call);
});

it.each(["allkeys-lru", "allkeys-random", "volatile-ttl"])(
  "%s evicts every key but the blessed ones, and then refuses writes",
  async (policy) => {
    const [cluster, call] = await start({
      nodes: 1,
      settings: { maxmemory: "4mb", "maxmemory-policy": policy },
    });
    const blessed = (at: number): [string, ...string[]] => [
      "EVAL",
      "redis.call('SET', KEYS[1], ARGV[1], 'EX', 500) return redis.call('BLESS', 'SET', KEYS[1], 'NO-EVICT')",
      "1",
      `kept:${at}`,
      valueOf(at),
    ];
    await forKeys(cluster, 0, range(0, 200), blessed);
    await forKeys(cluster, 0, range(0, 3000), (at) => [
      "SET",
      `cache:${at}`,
      valueOf(at),
      "EX",
      "1000",
    ]);
    expect(await call("DBSIZE")).toBeLessThan(1500);
    expect(await call("KEYS", "kept:*")).toHaveLength(200);
    const replies = await forKeys(cluster, 0, range(200, 2000), blessed);
    expect(errorOf(replies.at(-1)!)).toContain("OOM");
    expect(await call("KEYS", "kept:*")).toHaveLength(
      200 + replies.filter((reply) => errorOf(reply) === null).length,
    );
  },
);

it("HIMPORT writes through a follower with the field names of its own connection, which are limited", async () => {
  const [cluster] = await start({ nodes: 3 });
  for (const node of [0, 1, 2]) {
    const client = await cluster.client(node);
    onTestFinished(() => client.close());
    expect(errorOf(await client.call("HIMPORT", "SET", "user", "people", "a", "b"))).not.toBeNull();
    await client.call("HIMPORT", "PREPARE", "people", "name", `city${node}`);
    await client.call("HIMPORT", "SET", "user", "people", "a", "b");
    expect(((await cluster.call(0, "HKEYS", "user")) as string[]).toSorted()).toEqual([
      `city${node}`,
      "name",
    ]);
    const tooLarge = await client.call(
      "HIMPORT",
      "PREPARE",
      "large",
      "x".repeat(FIELD_SET_BYTES_MAX + 1),
    );
    expect(errorOf(tooLarge)).toContain(`at most ${FIELD_SET_BYTES_MAX} bytes`);
  }
});
