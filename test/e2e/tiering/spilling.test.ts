/** Tests three nodes that store several times their `maxmemory` by moving values to disk. */
import { rmSync } from "node:fs";
import { afterEach, expect, it } from "vitest";
import { until, type TestCluster } from "../harness/cluster.ts";
import { RespError } from "../harness/resp-client.ts";
import {
  expectEqualStates,
  expectValues,
  fill,
  forKeys,
  MEBIBYTE,
  range,
  segmentBytes,
  segmentFiles,
  startTiered,
  VALUE_BYTES,
  valueOf,
} from "./tiered-data.ts";

const KEYS = range(0, 5000);
const NODES = [0, 1, 2];

let cluster: TestCluster;
afterEach(() => cluster.close());

it("every node returns every value, also after kill -9 of all nodes and the deletion of one node's segment files", async () => {
  cluster = await startTiered({ "snapshot-log-bytes": "8mb", "log-segment-bytes": "1mb" });
  await Promise.all(
    NODES.map((node) =>
      fill(
        cluster,
        node,
        KEYS.filter((key) => key % 3 === node),
      ),
    ),
  );
  for (const node of NODES) {
    await expectValues(cluster, node, KEYS);
    expect(Number((await cluster.info(node, "memory")).get("used_memory_dataset"))).toBeLessThan(
      6 * MEBIBYTE,
    );
    expect(segmentFiles(cluster, node).length).toBeGreaterThan(200);
  }
  await expectEqualStates(cluster);

  for (const node of NODES) await cluster.end(node, "SIGKILL");
  rmSync(`${cluster.nodes[2].dataDir}/cold`, { recursive: true });
  for (const node of NODES) cluster.spawn(node);
  for (const node of NODES) await cluster.ready(node);
  for (const node of NODES) await expectValues(cluster, node, KEYS);
  await expectEqualStates(cluster);
});

it("every node reclaims the disk space of overwritten, modified and deleted values", async () => {
  cluster = await startTiered();
  await fill(cluster, 0, KEYS);
  const versions = KEYS.map(() => 0);
  for (const version of range(1, 7)) {
    const keys = KEYS.filter((key) => valueOf(key, version) < "8");
    await fill(cluster, version % 3, keys, version);
    for (const key of keys) versions[key] = version;
  }
  const appended = await forKeys(cluster, 1, KEYS, (key) => ["APPEND", `k${key}`, "!"]);
  expect(new Set(appended)).toEqual(new Set([VALUE_BYTES + 1]));
  const kept = KEYS.filter((key) => key % 3 === 0);
  await forKeys(
    cluster,
    2,
    KEYS.filter((key) => key % 3 > 0),
    (key) => ["DEL", `k${key}`],
  );
  for (const node of NODES) {
    await until(
      "the space is reclaimed",
      async () => segmentBytes(cluster, node) < 2 * kept.length * VALUE_BYTES,
    );
    await expectValues(cluster, node, kept, (key) => `${valueOf(key, versions[key])}!`);
  }
  await expectEqualStates(cluster);
  await cluster.call(0, "FLUSHALL");
  for (const node of NODES)
    await until("no file is left", async () => segmentFiles(cluster, node).length === 0);
});

it("writes fail with OOM only when both maxmemory and the maxdisk quota are used up, and succeed again when the quota is raised", async () => {
  cluster = await startTiered({ maxdisk: "0" });
  const fillUp = async (from: number): Promise<number> => {
    for (let key = from; key < 10_000; key += 50) {
      const replies = await forKeys(cluster, 1, range(key, key + 50), (one) => [
        "SET",
        `k${one}`,
        valueOf(one),
      ]);
      const refused = replies.findIndex((reply) => reply instanceof RespError);
      if (refused < 0) continue;
      expect((replies[refused] as RespError).text).toMatch(/^OOM /);
      return key + refused;
    }
    throw new Error("no write was refused");
  };
  const inMemory = await fillUp(0);
  expect(inMemory * VALUE_BYTES).toBeLessThan(4.5 * MEBIBYTE);
  expect(await cluster.call(1, "CONFIG", "SET", "maxdisk", "8mb")).toBe("OK");
  const withDisk = await fillUp(inMemory);
  expect((withDisk * VALUE_BYTES) / MEBIBYTE).toBeGreaterThan(10.8);
  expect((withDisk * VALUE_BYTES) / MEBIBYTE).toBeLessThan(12.5);
  expect(await cluster.call(1, "CONFIG", "SET", "maxdisk", "16mb")).toBe("OK");
  await fill(cluster, 1, range(withDisk, withDisk + 1000));
  await expectValues(cluster, 2, range(0, withDisk + 1000));
});

it("allkeys-lru evicts keys only once the maxdisk quota is reached, and keeps the memory and the quota nearly full", async () => {
  cluster = await startTiered({ maxdisk: "8mb", "maxmemory-policy": "allkeys-lru" });
  await fill(cluster, 0, range(0, 2500));
  expect(await cluster.call(0, "DBSIZE")).toBe(2500);
  await fill(cluster, 1, range(2500, 8000));
  const mebibytes = (((await cluster.call(0, "DBSIZE")) as number) * VALUE_BYTES) / MEBIBYTE;
  expect(mebibytes).toBeGreaterThan(10);
  expect(mebibytes).toBeLessThan(12);
  await expectEqualStates(cluster);
});

it("writes fail with OOM when the memory is full of keys whose values are too short to move to disk", async () => {
  cluster = await startTiered();
  const replies = await forKeys(cluster, 1, range(0, 25_000), (key) => [
    "SET",
    `k${key}`,
    "v".repeat(255),
  ]);
  const accepted = replies.filter((reply) => reply === "OK").length;
  expect(accepted).toBeGreaterThan(13_000);
  expect((replies.at(-1) as RespError).text).toMatch(/^OOM /);
  await forKeys(cluster, 1, range(0, 12_000), (key) => ["DEL", `k${key}`]);
  await until("writes are accepted", async () => (await cluster.call(1, "SET", "a", "1")) === "OK");
  await fill(cluster, 1, range(0, 3000));
});
