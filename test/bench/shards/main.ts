/**
 * Grows a cluster from one shard to three under load, moves large values, and compares the CPU time of a write with and without
 * shards. Every shard has three nodes on this machine.
 *
 *   pnpm bench shards [--keys 1000000] [--rounds 11] [--elements 4000000] [--string-mb 400] [--only growth|large|cpu]
 */
import { parseArgs } from "node:util";
import { Cluster } from "ioredis";
import { pause, type TestCluster } from "../../e2e/harness/cluster.ts";
import { ShardedCluster } from "../../e2e/harness/sharded-cluster.ts";
import { threadTimes } from "../budget/thread-times.ts";
import { BenchError } from "../errors.ts";
import { runLoad } from "../load/run-load.ts";
import { median } from "../statistics.ts";
import { moveLargeValues } from "./large-move.ts";

const { values } = parseArgs({
  options: {
    keys: { type: "string", default: "1000000" },
    rounds: { type: "string", default: "11" },
    elements: { type: "string", default: "4000000" },
    "string-mb": { type: "string", default: "400" },
    only: { type: "string" },
  },
});

const KEYS = Number(values.keys);
const CLIENTS = 20;
const KEYS_AT_ONCE = 2000;
/** The second of two shards owns these slots. Both clusters get the same keys. */
const UPPER_HALF = [[8192, 16_383]] as const;
const MB = 1e6;
/** Long enough for a node to release its log cache and collect its garbage. */
const SETTLE_MS = 20_000;
const OPTIONS = {
  nodes: 3,
  settings: { "election-timeout-ms": "1000", "proto-max-bulk-len": "512mb" },
};
const LOAD = {
  kind: "set",
  connections: 50,
  keyCount: 100_000,
  valueBytes: 64,
  warmupMs: 0,
  durationMs: 2000,
  seed: 1,
} as const;

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

const keyOf = (index: number): string => `key:${String(index).padStart(12, "0")}`;
/** 64 bytes that identify their key and its version. */
const valueOf = (index: number, version: number): string => `${index}.${version}.`.padEnd(64, "x");

/** Starts clients that rewrite and read disjoint sets of random keys. The returned function stops them. */
function startClients(client: Cluster, versions: Uint32Array): () => Promise<string> {
  const errors: string[] = [];
  const state = { isRunning: true, requests: 0, slowestMs: 0 };
  const run = async (own: number): Promise<void> => {
    while (state.isRunning) {
      const index = own + CLIENTS * Math.floor((Math.random() * KEYS) / CLIENTS);
      const expected = valueOf(index, versions[index]);
      const startMs = performance.now();
      try {
        // The old value shows that the write is applied once, and to the current state.
        const found = await (state.requests++ % 2 === 0
          ? client.set(keyOf(index), valueOf(index, ++versions[index]), "GET")
          : client.get(keyOf(index)));
        if (found !== expected) errors.push(`${keyOf(index)} was ${found}`);
      } catch (error) {
        errors.push((error as Error).message);
      }
      state.slowestMs = Math.max(state.slowestMs, performance.now() - startMs);
    }
  };
  const running = Array.from({ length: CLIENTS }, (_, own) => run(own));
  return async () => {
    state.isRunning = false;
    await Promise.all(running);
    if (errors.length > 0) throw new BenchError(`${errors.length} errors, first: ${errors[0]}`);
    return `${state.requests} requests without an error, the slowest ${Math.round(state.slowestMs)} ms`;
  };
}

/** Every key is on exactly one shard and has its latest value. */
async function verify(cluster: ShardedCluster, versions: Uint32Array): Promise<void> {
  const seen = new Uint8Array(KEYS);
  let stored = 0;
  for (const shard of cluster.shards) {
    const leader = await shard.leader();
    const client = await shard.client(leader);
    stored += Number((await shard.status(leader)).get("keys"));
    let cursor = "0";
    do {
      const [next, keys] = (await client.call("SCAN", cursor, "COUNT", String(KEYS_AT_ONCE))) as [
        string,
        string[],
      ];
      const found = await Promise.all(client.pipeline(keys.map((key) => ["GET", key])));
      for (const [at, key] of keys.entries()) {
        const index = Number(key.slice(4));
        if (seen[index]++ > 0 || found[at] !== valueOf(index, versions[index])) {
          throw new BenchError(`${key} is duplicated or has a wrong value`);
        }
      }
      cursor = next;
    } while (cursor !== "0");
    client.close();
  }
  if (stored !== KEYS || seen.includes(0))
    throw new BenchError(`${stored} of ${KEYS} keys are stored`);
}

async function printMemory(cluster: ShardedCluster): Promise<void> {
  await pause(SETTLE_MS);
  const memories = await Promise.all(
    cluster.shards.flatMap((shard) => shard.nodes.map(({ index }) => shard.info(index, "memory"))),
  );
  const mb = (field: string): string =>
    (median(memories.map((info) => Number(info.get(field)))) / MB).toFixed(0);
  print(
    `  median per node: ${mb("used_memory_dataset")} MB of data, ${mb("used_memory_rss")} MB resident`,
  );
}

/** From the sources' logs: for each move, the time from the proposal to freeze until the target owned the slots. */
function pausesMs({ shards }: ShardedCluster, afterMove: number): number[] {
  return shards
    .flatMap((shard) => shard.nodes.flatMap(({ index }) => shard.log(index).split("\n")))
    .filter((line) => line.includes('"pauseMs"'))
    .map((line) => JSON.parse(line) as { move: number; pauseMs: number })
    .flatMap(({ move, pauseMs }) => (move > afterMove ? pauseMs : []));
}

async function growth(cluster: ShardedCluster): Promise<void> {
  const [{ nodes }] = cluster.shards;
  const leader = nodes[await cluster.shards[0].leader()];
  const filler = await cluster.shards[0].client(leader.index);
  for (let from = 0; from < KEYS; from += KEYS_AT_ONCE) {
    const indexes = Array.from(
      { length: Math.min(KEYS_AT_ONCE, KEYS - from) },
      (_, at) => from + at,
    );
    await filler.call("MSET", ...indexes.flatMap((index) => [keyOf(index), valueOf(index, 0)]));
  }
  print(`1 shard: ${KEYS} keys`);
  await printMemory(cluster);
  const client = new Cluster([{ host: leader.host, port: leader.port }]);
  const versions = new Uint32Array(KEYS);
  try {
    for (const count of [2, 3]) {
      const movesBefore = pausesMs(cluster, 0).length;
      await cluster.addShard();
      const stop = startClients(client, versions);
      const startMs = performance.now();
      await cluster
        .rebalance()
        .finally(() =>
          print(
            `${count} shards: rebalanced in ${((performance.now() - startMs) / 1000).toFixed(1)} s`,
          ),
        );
      print(`  ${await stop()}`);
      print(
        `  pauses of the moves in ms: ${pausesMs(cluster, movesBefore)
          .toSorted((a, b) => a - b)
          .join(" ")}`,
      );
      await verify(cluster, versions);
      print("  every key is stored once and has its latest value");
      await printMemory(cluster);
    }
  } finally {
    client.disconnect();
  }
}

async function large(cluster: ShardedCluster): Promise<void> {
  const sizes = { elements: Number(values.elements), stringMb: Number(values["string-mb"]) };
  const movesBefore = pausesMs(cluster, 0).length;
  const result = await moveLargeValues(cluster, sizes);
  print(
    `a list of ${sizes.elements} elements and a string of ${sizes.stringMb} MB moved in ${(result.moveMs / 1000).toFixed(1)} s`,
  );
  print(`  ${result.elections} elections; pause ${pausesMs(cluster, movesBefore).join(" ")} ms`);
  print(
    `  ${result.requests} requests without an error; the slowest took ${Math.round(result.slowestMovingMs)} ms ` +
      `for the two values and ${Math.round(result.slowestOtherMs)} ms for other slots`,
  );
  if (result.elections > 0) throw new BenchError("the move has caused an election");
}

function cpuTimeUs(shard: TestCluster): number {
  return shard.nodes
    .flatMap(({ index }) => [...threadTimes(shard.pid(index)).values()])
    .reduce((sum, timeUs) => sum + timeUs);
}

/** Returns the CPU time per write of the last shard's three nodes, which get the load. Any other shard is idle meanwhile. */
async function cpuPerWriteUs(cluster: ShardedCluster, pipeline: number): Promise<number> {
  const shard = cluster.shards.at(-1)!;
  const ports = [shard.nodes[await shard.leader()].port];
  const beforeUs = cpuTimeUs(shard);
  const { operations } = await runLoad({
    ...LOAD,
    pipeline,
    ports,
    slots: UPPER_HALF,
  });
  return (cpuTimeUs(shard) - beforeUs) / operations;
}

async function cpu(unsharded: ShardedCluster, sharded: ShardedCluster): Promise<void> {
  for (const pipeline of [1, 16]) {
    const rounds: number[][] = [];
    // The first two rounds warm up.
    for (let round = -2; round < Number(values.rounds); round++) {
      const times = [
        await cpuPerWriteUs(unsharded, pipeline),
        await cpuPerWriteUs(sharded, pipeline),
      ];
      if (round >= 0) rounds.push(times);
    }
    const ratios = rounds.map(([base, ours]) => ours / base);
    const [baseUs, oursUs] = [0, 1].map((side) =>
      median(rounds.map((times) => times[side])).toFixed(1),
    );
    print(
      `SET, pipeline ${pipeline}: ${baseUs} µs unsharded, ${oursUs} µs with two shards; ` +
        `ratio ${median(ratios).toFixed(2)} (${ratios.map((ratio) => ratio.toFixed(2)).join(" ")})`,
    );
  }
}

async function withClusters(
  counts: readonly number[],
  run: (...clusters: ShardedCluster[]) => Promise<void>,
): Promise<void> {
  const clusters: ShardedCluster[] = [];
  try {
    for (const shards of counts) clusters.push(await ShardedCluster.start({ ...OPTIONS, shards }));
    await run(...clusters);
  } finally {
    for (const cluster of clusters) await cluster.close();
  }
}

const runs = (part: string): boolean => (values.only ?? part) === part;
if (runs("growth")) await withClusters([1], growth);
if (runs("large")) await withClusters([2], large);
if (runs("cpu")) await withClusters([1, 2], cpu);
