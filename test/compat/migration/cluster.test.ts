/** Migration from a real Redis Cluster. */
import { spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { FERRITE, pause, report } from "../../e2e/harness/cluster.ts";
import { eventually } from "../../e2e/harness/eventually.ts";
import { ShardedCluster } from "../../e2e/harness/sharded-cluster.ts";
import { Prng } from "../prng.ts";
import { missingRedis } from "../redis-server.ts";
import {
  numbered,
  RedisCluster,
  runImport,
  startImport,
  startTarget,
  temporaryFolder,
  type Request,
  type Server,
} from "./sources.ts";

/** The number of keys to migrate. Set FERRITE_MIGRATION_KEYS=1000000 to use the test as a benchmark. */
const KEYS = Number(process.env["FERRITE_MIGRATION_KEYS"] ?? 20_000);
const TIMEOUT_MS = 400_000 + 2 * KEYS;
const FILL_BATCH = 10_000;
const WRITES_AT_ONCE = 100;
const WRITE_INTERVAL_MS = 100;

/** Returns a write command for key number `at`. The data type depends only on that number, and half of the keys are strings. */
function writeOf(at: number, value: string): Request {
  const key = `key:${at}`;
  const collections = [
    ["HSET", key, "name", value, "number", String(at)],
    ["RPUSH", key, value],
    ["SADD", key, value, String(at)],
    ["ZADD", key, String(at / 7), value],
    ["XADD", key, "*", "field", value],
    ["SET", key, value, "EX", "86400"],
  ];
  return collections[at % 10] ?? ["SET", key, value];
}

async function sum(servers: readonly Server[], command: string): Promise<number> {
  const counts = await Promise.all(servers.map((server) => server.call(command)));
  return counts.reduce((total: number, count) => total + Number(count), 0);
}

describe.skipIf(missingRedis() !== null)("ferrite import from a Redis Cluster", () => {
  test(
    "migrates all data while clients keep writing and a source primary fails over",
    { timeout: TIMEOUT_MS },
    async () => {
      const [source, target] = await Promise.all([
        RedisCluster.start(true),
        ShardedCluster.start(),
      ]);
      onTestFinished(() => target.close());
      for (let first = 0; first < KEYS; first += FILL_BATCH) {
        const count = Math.min(FILL_BATCH, KEYS - first);
        const writes = numbered(count, (at) => writeOf(first + at, `value:${first + at}`));
        expect(await source.write(writes)).toBe(count);
      }
      const load = { isWanted: true, writes: 0 };
      const random = new Prng(84);
      const writing = (async (): Promise<void> => {
        while (load.isWanted) {
          const writes = numbered(WRITES_AT_ONCE, (at) => {
            const key = random.below(Math.floor(KEYS * 1.1));
            return at % 20 === 0 ? ["DEL", `key:${key}`] : writeOf(key, `new:${load.writes}`);
          });
          // Ignore failed writes, which are expected while a primary is down and when the test shuts the servers down.
          load.writes += await source.write(writes).catch(() => 0);
          await pause(WRITE_INTERVAL_MS);
        }
      })();
      onTestFinished(() => void (load.isWanted = false));

      const signal = join(temporaryFolder(), "switch-now");
      const sides = ["--from", source.servers[4].url, "--port", String(target.nodes[0].port)];
      const words = ["import", ...sides, "--cutover-when", signal, "--pause-timeout", "900000"];
      const startMs = performance.now();
      const seconds = (): string => ((performance.now() - startMs) / 1000).toFixed(0);
      const child = spawn(process.execPath, [FERRITE, ...words, "--json"]);
      onTestFinished(() => void child.kill("SIGKILL"));
      const seen = { output: "", errors: "" };
      child.stdout.on("data", (bytes: Buffer) => (seen.output += bytes.toString()));
      child.stderr.on("data", (bytes: Buffer) => (seen.errors += bytes.toString()));
      const exited = new Promise((resolve) => child.once("close", resolve));
      const whileRunning = (isDone: () => boolean | Promise<boolean>): Promise<boolean> =>
        vi.waitUntil(() => child.exitCode !== null || isDone(), { timeout: TIMEOUT_MS });

      await whileRunning(async () => Number(await target.call("DBSIZE")) > KEYS / 6);
      await source.servers[0].kill();
      const killed = seconds();
      await whileRunning(() => seen.errors.includes("all keys are copied"));
      await whileRunning(() => seen.errors.includes(`primary 127.0.0.1:${source.servers[3].port}`));
      const copied = seconds();
      writeFileSync(signal, "");
      await whileRunning(() => seen.output.endsWith("\n"));
      load.isWanted = false;
      for (const primary of source.servers.slice(1, 4))
        await primary.call("CLIENT", "KILL", "TYPE", "normal");
      await writing;
      expect(await exited, seen.errors + seen.output).toBe(0);
      const { cutover } = JSON.parse(seen.output) as { cutover: { pausedMs: number } };
      expect(cutover).toMatchObject({ verified: true, comparison: { different: 0 } });
      report(
        `${KEYS} keys, ${load.writes} writes: primary killed at ${killed} s, copied at ${copied} s, ` +
          `verified at ${seconds()} s, paused for ${cutover.pausedMs} ms\n${seen.errors}`,
      );

      // The source refuses writes, so the test can compare both sides directly, independently of the importer's own
      // comparison.
      const primaries = source.servers.slice(1, 4);
      const size = await sum(primaries, "DBSIZE");
      const sizes = await Promise.all(target.shards.map((shard) => shard.call(0, "DBSIZE")));
      expect(sizes.reduce((total: number, each) => total + Number(each), 0)).toBe(size);
      for (const primary of primaries) {
        const [, keys] = (await primary.call("SCAN", "0", "COUNT", "200", "TYPE", "list")) as [
          string,
          string[],
        ];
        for (const key of keys) {
          const range = ["LRANGE", key, "0", "-1"];
          expect(await target.call(...range)).toEqual(await primary.call(...range));
        }
      }
      const planted = (await primaries[0].call("RANDOMKEY")) as string;
      await target.call("PEXPIREAT", planted, "4102444800000");
      const comparedFrom = performance.now();
      expect(await runImport(...sides, "--compare")).toMatchObject({
        code: 3,
        lines: [
          `${size} keys compared, 1 difference`,
          `Different expiry time: 1 key: "${planted}"`,
        ],
      });
      report(`--compare of ${size} keys: ${Math.round(performance.now() - comparedFrom)} ms`);
    },
  );

  test("follows the deletion of a slot's keys by CLUSTER FLUSHSLOT", async ({ skip }) => {
    const [source, { target, to }] = await Promise.all([RedisCluster.start(false), startTarget()]);
    const [, , owner] = source.servers;
    await source.write([
      ["SET", "{a}old", "1"],
      ["RPUSH", "{a}list", "old"],
      ["SET", "other", "1"],
    ]);
    const following = startImport(["--from", owner.url, ...to, "--follow"]);
    await following.says("all keys are copied");
    const slot = String(Number(await owner.call("CLUSTER", "KEYSLOT", "a")));
    const [reply] = await owner.ask([
      ["CLUSTER", "FLUSHSLOT", slot],
      ["RPUSH", "{a}list", "new"],
    ]);
    expect(await following.stop(), following.world.errors).toBe(0);
    skip(reply !== "OK", "MIGRATION_SERVER is not Valkey 9");
    expect(await target.ask([["DBSIZE"], ["LRANGE", "{a}list", "0", "-1"]])).toEqual([2, ["new"]]);
  });

  test("follows a slot that moves to a new primary, and refuses to finish during the move", async () => {
    const [source, { target, to }] = await Promise.all([RedisCluster.start(false), startTarget()]);
    const [, , old] = source.servers;
    const fresh = await source.add();
    await source.settled();
    const from = ["--from", old.url, ...to];
    await source.write(numbered(300, (at) => ["SET", `key:${at}`, "1"]));
    await source.write(numbered(4, (at) => ["SET", `{a}${at}`, "old"]));
    const library = "#!lua name=one\nredis.register_function('one', function() return 1 end)";
    for (const server of source.servers) await server.call("FUNCTION", "LOAD", library);
    expect(await runImport(...from, "--scan")).toMatchObject({
      code: 0,
      lines: ["304 keys written", "Function libraries written: 1"],
    });
    await target.call("FLUSHALL");
    const following = startImport([...from, "--follow"]);
    await following.says("all keys are copied");

    const slot = String(Number(await old.call("CLUSTER", "KEYSLOT", "a")));
    const ids = await Promise.all([old, fresh].map((server) => server.call("CLUSTER", "MYID")));
    const [oldId, freshId] = ids as string[];
    const migrate = (...keys: string[]): Promise<unknown> =>
      old.call("MIGRATE", "127.0.0.1", String(fresh.port), "", "0", "5000", "KEYS", ...keys);
    await fresh.call("CLUSTER", "SETSLOT", slot, "IMPORTING", oldId);
    await old.call("CLUSTER", "SETSLOT", slot, "MIGRATING", freshId);
    await migrate("{a}0", "{a}1");
    await old.call("SET", "{a}2", "after the first half");
    await eventually(async () => expect(await target.call("GET", "{a}2")).toContain("after"));
    expect(await target.call("GET", "{a}0")).toBe("old");
    await fresh.ask([["ASKING"], ["SET", "{a}new", "1"], ["ASKING"], ["DEL", "{a}1"]]);

    const other = await startTarget();
    for (const option of ["--compare", "--scan", "--cutover", "--json"]) {
      const words = ["--from", old.url, ...other.to, "--on-conflict", "replace", option];
      const { code, errors } = await runImport(...words);
      expect(errors).toContain(`the source is moving slot ${slot}`);
      expect(code).toBe(1);
    }

    await migrate("{a}2", "{a}3");
    for (const server of source.servers.toReversed()) {
      await server.call("CLUSTER", "SETSLOT", slot, "NODE", freshId);
    }
    await fresh.call("SET", "{a}3", "moved");
    expect(await following.stop(), following.world.errors).toBe(0);
    const keys = ["{a}0", "{a}1", "{a}3", "{a}new"];
    expect(await target.call("MGET", ...keys)).toEqual(["old", null, "moved", "1"]);
    expect((await runImport(...from, "--compare")).lines).toEqual([
      "304 keys compared, no differences",
    ]);
  });
});
