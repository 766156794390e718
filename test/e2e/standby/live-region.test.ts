/**
 * Adds a standby region (non-voting replicas in another location) to a running sharded cluster that has no regions yet. Each shard
 * has two voters, and gains two standby nodes.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { FERRITE, until } from "../harness/cluster.ts";
import { runProgram } from "../harness/program.ts";
import { RespError } from "../harness/resp-client.ts";
import { JOIN_TOKEN, ShardedCluster } from "../harness/sharded-cluster.ts";
import { Writers, type RegionNode } from "../harness/two-regions.ts";

const WAIT = { timeout: 60_000, interval: 200 };

let cluster: ShardedCluster;
let east: readonly RegionNode[];
let west: readonly RegionNode[];
let writers: Writers;

const call = ({ shard, index }: RegionNode, ...words: string[]) => shard.call(index, ...words);
const fileOf = ({ shard, name }: RegionNode) => join(shard.directory, `${name}.conf`);
const portsOf = (nodes: readonly RegionNode[]) => new Set(nodes.map(({ port }) => port));
const ferrite = (...words: string[]) => runProgram(process.execPath, [FERRITE, ...words]);

async function setRegion(nodes: readonly RegionNode[], region: string): Promise<void> {
  for (const node of nodes) expect(await call(node, "CONFIG", "SET", "region", region)).toBe("OK");
}

async function announcedPorts(node: RegionNode): Promise<Set<number>> {
  const lines = JSON.stringify(await call(node, "CLUSTER", "NODES"));
  return new Set(Array.from(lines.matchAll(/:(\d+)@/g), ([, port]) => Number(port)));
}

beforeAll(async () => {
  cluster = new ShardedCluster({
    nodes: 4,
    founders: 2,
    settings: {
      shards: "2",
      "join-token": JOIN_TOKEN,
      // These timeouts are generous, because no write may fail, even on a busy machine.
      "election-timeout-ms": "3000",
      "acl-max-staleness-ms": "60000",
    },
  });
  for (let id = 0; id < 2; id++) await cluster.prepareShard();
  const all = cluster.shards.flatMap((shard) => shard.nodes.map((node) => ({ ...node, shard })));
  [east, west] = [all.filter(({ index }) => index < 2), all.filter(({ index }) => index >= 2)];
  for (const node of east) {
    const { shard, index } = node;
    writeFileSync(fileOf(node), "", { mode: 0o600 });
    shard.spawnWith(index, [fileOf(node), ...shard.flags(index)], shard.directory);
  }
  await Promise.all(east.map(({ shard, index }) => shard.ready(index)));
  await cluster.settled(2);
});
afterAll(async () => {
  await writers?.stop();
  await cluster?.close();
});

it("a cluster without regions gets a standby region without a restart", async () => {
  writers = new Writers(east[0], 1);
  await writers.advance(20);
  await setRegion(east, "east");
  for (const { shard, index } of west) shard.spawn(index, { region: "west" });
  for (const node of west) {
    await node.shard.says(node.index, "Asking to join");
    const words = ["FERRITE.MEMBER", "ADD", node.name, "LEARNER", "WAIT", "100000"];
    expect(await node.shard.call(0, ...words)).not.toBeInstanceOf(RespError);
    await node.shard.ready(node.index);
  }
  await expect.poll(() => announcedPorts(west[0]), WAIT).toEqual(portsOf([...east, ...west]));
  expect(await announcedPorts(east[0])).toEqual(portsOf(east));
  const { httpPort } = east[await east[0].shard.leader()];
  const metrics = await (await fetch(`http://127.0.0.1:${httpPort}/metrics`)).text();
  expect(metrics.match(/^ferrite_raft_standby_lag_seconds\{/gm)).toHaveLength(2);
});

it("CONFIG REWRITE saves the region, and setting an invalid region changes nothing", async () => {
  expect(await call(east[3], "CONFIG", "SET", "region", "a\r\nb")).toBeInstanceOf(RespError);
  expect(await call(east[3], "CONFIG", "REWRITE")).toBe("OK");
  expect(readFileSync(fileOf(east[3]), "utf8")).toMatch(/^region east$/m);
});

it("when a learner changes its region, the list of nodes that is announced to clients changes accordingly", async () => {
  await setRegion([west[3]], "east");
  await expect.poll(() => announcedPorts(east[0]), WAIT).toEqual(portsOf([...east, west[3]]));
  await expect.poll(() => announcedPorts(west[3]), WAIT).toEqual(portsOf([...east, west[3]]));
  await setRegion([west[3]], "west");
  await expect.poll(() => announcedPorts(east[0]), WAIT).toEqual(portsOf(east));
});

it("a planned switch to the standby region works with regions that were set at run time, and no write fails or is lost", async () => {
  const result = await ferrite("standby", "switch", "west", "--port", String(east[0].port));
  expect(result.output, result.errorOutput).toContain("with the voters s0n3, s0n4, s1n3, s1n4");
  await writers.advance(20);
  await writers.stop();
  expect([writers.errors, await writers.missingAt(east[0])]).toEqual([[], []]);
});

it("nodes whose region was set only by CONFIG SET can be promoted, and keep their region", async () => {
  const [{ shard, index }, , , absent] = east;
  const clusterId = String((await shard.status(index)).get("cluster_id"));
  const gone = [...west, absent];
  await Promise.all(gone.map((node) => node.shard.end(node.index, "SIGKILL")));
  const yes = ["--without", absent.name, "--yes-i-give-up-the-other-members", clusterId];
  const promoted = await ferrite("standby", "promote", ...shard.flags(index), ...yes);
  expect(promoted.output, promoted.errorOutput).toContain("with the voters s0n1, s0n2, s1n1");
  for (const node of east.slice(0, 3)) {
    expect(await call(node, "CONFIG", "GET", "region")).toEqual(["region", "east"]);
  }
  expect(await writers.missingAt(east[0])).toEqual([]);
  await until(
    "the region can change again",
    async () => (await call(east[0], "CONFIG", "SET", "region", "north")) === "OK",
  );
});
