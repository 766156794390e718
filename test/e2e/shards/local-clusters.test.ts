/** `ferrite dev --shards` and `startCluster({ shards })`. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startCluster, type Cluster } from "@ferrite/cli/embedding";
import { createCluster } from "redis";
import { afterEach, beforeEach, expect, it, onTestFinished } from "vitest";
import { freePortBase } from "../../bench/peers/free-ports.ts";
import { FERRITE, until } from "../harness/cluster.ts";
import { clusterOffsets } from "../harness/dev-ports.ts";
import { runProgram } from "../harness/program.ts";
import { RespClient, RespError, type RespValue } from "../harness/resp-client.ts";

/** These keys hash to slots 3300 and 15495, so with two shards they belong to different shards. */
const LOW_KEY = "b";
const HIGH_KEY = "a";

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "ferrite-shards-"));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

async function call(port: number, ...words: string[]): Promise<RespValue> {
  const client = await RespClient.connect(port);
  return await client.call(...words).finally(() => client.close());
}

/** Runs `work` once `ferrite dev` has announced that the cluster is up, and then stops the cluster. */
async function withDev(words: string, work: (printed: string) => Promise<void>): Promise<void> {
  const dev = spawn(process.execPath, [FERRITE, "dev", ...words.split(" ")], { cwd: folder });
  const exited = once(dev, "exit");
  let printed = "";
  for (const stream of [dev.stdout, dev.stderr]) {
    stream.on("data", (bytes: Buffer) => (printed += bytes.toString()));
  }
  try {
    await until("it has started", () => printed.includes("Ctrl-C stops") || dev.exitCode !== null);
    expect(printed).toContain("Ctrl-C stops");
    await work(printed);
  } finally {
    dev.kill("SIGINT");
    await exited;
  }
}

it("`ferrite dev` keeps its data when it grows from one shard to two, supports `ferrite drill` on one shard, and refuses to shrink", async () => {
  const port = await freePortBase(clusterOffsets(2));
  const common = `--nodes 1 --base-port ${port} --set log-segment-bytes=1mb`;
  const ferrite = (words: string): ReturnType<typeof runProgram> =>
    runProgram(process.execPath, [FERRITE, ...words.split(" ")], { directory: folder });
  await withDev(common, async () => {
    expect(await call(port, "MSET", LOW_KEY, "1", HIGH_KEY, "2")).toBe("OK");
  });
  await withDev(`${common} --shards 2`, async (printed) => {
    expect(printed).toContain("2 nodes are up in 2 shards");
    expect(printed).toContain(`redis-cli -c -p ${port} set`);
    expect(await call(port, "GET", HIGH_KEY)).toEqual(
      new RespError(`MOVED 15495 127.0.0.1:${port + 100}`),
    );
    expect(await call(port + 100, "GET", HIGH_KEY)).toBe("2");
    const drill = await ferrite("drill stop-all --shard 1 --seconds 1 --json");
    expect(JSON.parse(drill.output)).toMatchObject({ passed: true, clients: [{ node: "node2" }] });
  });
  expect(await ferrite(`dev ${common}`)).toMatchObject({
    exitCode: 1,
    errorOutput: expect.stringContaining("contains 2 shards of 1 node"),
  });
});

it("startCluster serves a Redis Cluster client right away, and keeps the data when restarted with more shards on other ports", async () => {
  const settings = { dir: folder, "log-segment-bytes": "1mb" };
  const start = async (shards: number): Promise<Cluster> => {
    const cluster = await startCluster({ nodes: 1, shards, settings });
    onTestFinished(() => cluster.stop());
    return cluster;
  };
  const two = await start(2);
  expect(two.leader(1)).toMatchObject({ name: "node2", shardId: 1 });
  expect(await call(two.nodes[0].port, "SET", LOW_KEY, "1")).toBe("OK");
  expect(await call(two.nodes[1].port, "SET", HIGH_KEY, "2")).toBe("OK");
  await two.stop();

  const three = await start(3);
  const client = await createCluster({ rootNodes: three.urls.map((url) => ({ url })) }).connect();
  try {
    expect(client.masters).toHaveLength(3);
    expect([await client.get(LOW_KEY), await client.get(HIGH_KEY)]).toEqual(["1", "2"]);
  } finally {
    await client.close();
  }
  await three.stop();
  await expect(start(2)).rejects.toThrow("dir contains shard 2");
  await expect(startCluster({ shards: 6 })).rejects.toThrow("shards must be from 1 to 5");
});

it("startCluster without shards has `urls` for a cluster client, and a standalone server at `url`", async () => {
  const cluster = await startCluster({ nodes: 1 });
  onTestFinished(() => cluster.stop());
  const client = await createCluster({ rootNodes: cluster.urls.map((url) => ({ url })) }).connect();
  try {
    expect(await client.set(LOW_KEY, "1")).toBe("OK");
  } finally {
    await client.close();
  }
  expect(await call(cluster.nodes[0].port, "GET", LOW_KEY)).toBe("1");
  expect(await call(cluster.nodes[0].port, "CLUSTER", "SLOTS")).toBeInstanceOf(RespError);
});
