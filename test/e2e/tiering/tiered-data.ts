/** Fills a tiered cluster with values that are derived from their keys, and reads them back. */
import { createHash } from "node:crypto";
import { readdirSync, statSync } from "node:fs";
import { expect } from "vitest";
import { TestCluster, until, type TestClusterOptions } from "../harness/cluster.ts";
import type { RespValue } from "../harness/resp-client.ts";

export const MEBIBYTE = 1024 * 1024;
export const VALUE_BYTES = 4096;
const PORTION = 250;

export function valueOf(key: number, version = 0): string {
  const hash = createHash("shake128", { outputLength: VALUE_BYTES / 2 });
  return hash.update(`${key} ${version}`).digest("hex");
}

export async function startTiered(
  settings: Readonly<Record<string, string>> = {},
  options: TestClusterOptions = {},
): Promise<TestCluster> {
  const all = { maxmemory: "4mb", maxdisk: "1gb", ...settings };
  const cluster = await TestCluster.start({ ...options, settings: all });
  await cluster.newestLevel();
  await until("the settings are committed", async () => {
    return (await cluster.call(0, "CONFIG", "SET", "maxdisk", all.maxdisk)) === "OK";
  });
  return cluster;
}

/** Sends one command for each key, pipelined, and returns the replies. */
export async function forKeys(
  cluster: TestCluster,
  node: number,
  keys: readonly number[],
  command: (key: number) => readonly [string, ...string[]],
): Promise<RespValue[]> {
  const client = await cluster.client(node);
  const replies: RespValue[] = [];
  for (let at = 0; at < keys.length; at += PORTION) {
    const portion = keys.slice(at, at + PORTION);
    replies.push(...(await Promise.all(portion.map((key) => client.call(...command(key))))));
  }
  client.close();
  return replies;
}

export function range(from: number, to: number): number[] {
  return Array.from({ length: to - from }, (_, at) => from + at);
}

export async function fill(
  cluster: TestCluster,
  node: number,
  keys: readonly number[],
  version = 0,
): Promise<void> {
  const replies = await forKeys(cluster, node, keys, (key) => [
    "SET",
    `k${key}`,
    valueOf(key, version),
  ]);
  expect(replies.filter((reply) => reply !== "OK").slice(0, 1)).toEqual([]);
}

export async function expectValues(
  cluster: TestCluster,
  node: number,
  keys: readonly number[],
  expected: (key: number) => string = valueOf,
): Promise<void> {
  const replies = await forKeys(cluster, node, keys, (key) => ["GET", `k${key}`]);
  const wrong = keys.flatMap((key, at) =>
    replies[at] === expected(key) ? [] : [[key, JSON.stringify(replies[at]).slice(0, 100)]],
  );
  expect(wrong.slice(0, 3)).toEqual([]);
}

export async function expectEqualStates(cluster: TestCluster): Promise<void> {
  await cluster.caughtUp();
  expect(await cluster.stateOutcome(0)).toBe("equal");
}

/** The paths of a node's segment files, oldest first. */
export function segmentFiles(cluster: TestCluster, node: number): string[] {
  const directory = `${cluster.nodes[node].dataDir}/cold`;
  const names = readdirSync(directory).filter((name) => !name.endsWith(".tmp"));
  return names.toSorted().map((name) => `${directory}/${name}`);
}

export function segmentBytes(cluster: TestCluster, node: number): number {
  const sizes = segmentFiles(cluster, node).map(
    (path) => statSync(path, { throwIfNoEntry: false })?.size ?? 0,
  );
  return sizes.reduce((sum, size) => sum + size, 0);
}

export async function tieringInfo(
  cluster: TestCluster,
  node: number,
  name: string,
): Promise<number> {
  return Number((await cluster.info(node, "tiering")).get(`tiering_${name}`));
}

/** Returns the total number of disk reads that blocked the event loop, over all nodes. */
export async function blockingReads(cluster: TestCluster): Promise<number> {
  const counts = await Promise.all(
    cluster.nodes.map(({ index }) => tieringInfo(cluster, index, "blocking_reads")),
  );
  return counts.reduce((sum, count) => sum + count, 0);
}

/** With `debug-spill-bytes`, waits until no node has a cold value in memory. */
export async function onDisk(cluster: TestCluster): Promise<void> {
  await cluster.caughtUp();
  for (const { index } of cluster.nodes) {
    await until(
      "the segments are written",
      async () => (await tieringInfo(cluster, index, "cache_bytes")) === 0,
    );
  }
}
