/** Import, backup, restore, export and recovery with several times more data than `maxmemory`. */
import { createHash } from "node:crypto";
import {
  createWriteStream,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { rdbPieces } from "../../packages/node/test/engine/rdb/rdb-pieces.ts";
import { missingRedis } from "../compat/redis-server.ts";
import { FERRITE, TestCluster, until } from "./harness/cluster.ts";
import { runProgram } from "./harness/program.ts";
import { ShardedCluster } from "./harness/sharded-cluster.ts";

/** The values total 64 MiB, which is four times `maxmemory`. */
const KEYS = 16_384;
const VALUE_BYTES = 4096;
const settings = { maxmemory: "16mb", maxdisk: "1gb" };
const folder = mkdtempSync(join(tmpdir(), "ferrite-cold-backups-"));
let cluster: TestCluster;
/** The reference cluster has the same keys, all in memory. */
let plain: TestCluster;

async function ferrite(...words: readonly string[]): Promise<string> {
  const result = await runProgram(process.execPath, [FERRITE, ...words], { directory: folder });
  expect(result).toMatchObject({ exitCode: 0, errorOutput: "" });
  return result.output;
}

async function report(...words: readonly string[]): Promise<Record<string, number>> {
  return JSON.parse(await ferrite(...words, "--json")) as Record<string, number>;
}

function to({ nodes }: TestCluster): string[] {
  return ["--port", String(nodes[0].port)];
}

/**
 * Checks that the file holds exactly the target's keys and values, by importing it. The import compares each key with the existing
 * value and must find them all unchanged.
 */
async function expectSameValues(file: string, target: TestCluster): Promise<void> {
  const imported = await report("import", file, ...to(target));
  expect(imported).toMatchObject({ written: 0, unchanged: KEYS, leftOut: [] });
}

async function enableTiering(group: TestCluster): Promise<void> {
  await group.newestLevel();
  expect(await group.call(0, "CONFIG", "SET", ...Object.entries(settings).flat())).toBe("OK");
}

beforeAll(async () => {
  const keys = async function* () {
    for (let at = 0; at < KEYS; at++) {
      const value = createHash("shake256", { outputLength: VALUE_BYTES }).update(`${at}`).digest();
      yield { name: Buffer.from(`key:${at}`), value, expireAtMs: null };
    }
  };
  await pipeline(rdbPieces(keys(), new Map()), createWriteStream(join(folder, "all.rdb")));
  [cluster, plain] = await Promise.all([TestCluster.start(), TestCluster.start({ nodes: 1 })]);
  await enableTiering(cluster);
  for (const target of [cluster, plain]) {
    expect(await report("import", "all.rdb", ...to(target))).toMatchObject({ written: KEYS });
  }
});
afterAll(async () => {
  await Promise.all([cluster?.close(), plain?.close()]);
  rmSync(folder, { recursive: true });
});

it("an export contains every value, including those on disk", async () => {
  await ferrite("export", "exported.rdb", ...to(cluster));
  await expectSameValues("exported.rdb", plain);
});

it.skipIf(missingRedis() !== null)(
  "redis-cli --rdb receives every value, including those on disk",
  async () => {
    const words = ["-p", String(cluster.nodes[1].port), "--rdb", "downloaded.rdb"];
    expect(await runProgram("redis-cli", words, { directory: folder })).toMatchObject({
      exitCode: 0,
    });
    await expectSameValues("downloaded.rdb", plain);
  },
);

it("a backup is complete even if one of its source node's cold segments (files of values on disk) was truncated", async () => {
  const leader = await cluster.leader();
  const { dataDir, port } = cluster.nodes[(leader + 1) % 3];
  await cluster.caughtUp();
  const path = join(dataDir, "cold", readdirSync(join(dataDir, "cold"))[0]);
  truncateSync(path);
  await ferrite("backup", "one.backup", "--port", String(port));
  await until("the segment is repaired", () => statSync(path).size > 0);
  await ferrite("export", "of-backup.rdb", "--backup", "one.backup");
  await expectSameValues("of-backup.rdb", plain);
});

it("recovery from a single node's disk keeps every value after all three nodes were killed", async () => {
  await cluster.caughtUp();
  for (const { index } of cluster.nodes) await cluster.end(index, "SIGKILL");
  const genesis = readFileSync(join(cluster.nodes[0].dataDir, "genesis.json"), "utf8");
  const { clusterId } = JSON.parse(genesis) as { clusterId: string };
  const confirmation = ["--yes-i-give-up-the-other-members", clusterId];
  const output = await ferrite("recover", "--from-survivor", ...cluster.flags(0), ...confirmation);
  expect(output).not.toContain("corrupt");
  cluster.spawn(0);
  await cluster.ready(0);
  await expectSameValues("all.rdb", cluster);
});

it("repeated backups of a sharded cluster store each cold segment (file of values on disk) once, and every shard can be restored from them", async () => {
  const sharded = await ShardedCluster.start({ settings });
  const copy = new ShardedCluster({ settings }, sharded.certificateDirectory);
  onTestFinished(async () => {
    await copy.close();
    await sharded.close();
  });
  await ferrite("import", "all.rdb", ...to(sharded.shards[0]));
  const first = await report("backup", "shards/", ...to(sharded.shards[1]));
  expect(first["new_segment_files"]).toBeGreaterThan(100);
  await sharded.call("SET", "later", "1");
  await sharded.call("DEL", "later");
  await sharded.call("ACL", "SETUSER", "later", "on");
  const second = await report("backup", "shards/", "--keep", "1", ...to(sharded.shards[0]));
  const names = readdirSync(join(folder, "shards"), { recursive: true, encoding: "utf8" });
  expect(names.filter((name) => name.endsWith("-segments"))).toHaveLength(2);
  expect(names.filter((name) => name.endsWith(".list"))).toHaveLength(2);
  expect(names.filter((name) => name.endsWith(".segment"))).toHaveLength(second["segments"]);
  expect(first["new_segment_files"] + second["new_segment_files"]).toBe(second["segments"]);
  expect(await ferrite("backup", "verify", "shards/")).toContain("intact");
  await ferrite("export", "of-shards.rdb", "--backup", "shards/");
  await expectSameValues("of-shards.rdb", plain);

  for (let id = 0; id < 2; id++) {
    await ferrite("restore", "shards/", ...(await copy.prepareShard()).flags(0));
  }
  await Promise.all([0, 1].map((id) => copy.startShard(id)));
  await copy.settled();
  await expectSameValues("all.rdb", copy.shards[0]);
});
