/**
 * `pnpm bench standby [latency switch loss shards]`: a primary region and its standby in network namespaces. The run fails if a
 * switch loses or fails a write, or if a promotion loses one that was acknowledged more than a second before the failure. It
 * needs Linux and python3.
 *
 *   --round-trip MS   between the regions; default 60
 *   --rounds N        of `latency`; default 9
 *   --seconds S       measured time of one side of a round; default 2
 *   --shared          the standby nodes use the same disk and CPU priority as the primary ones
 *
 * Without --shared, they keep their data in /dev/shm and get only idle CPU time, because a real standby has its own machines.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { countSlots } from "../../../packages/node/src/engine/shards/slots.ts";
import { isInside, moveInside } from "../../chaos/own-namespaces.ts";
import { pause, TestCluster, until, type TestNode } from "../../e2e/harness/cluster.ts";
import { RespClient } from "../../e2e/harness/resp-client.ts";
import { RoutingClient, TwoRegions, Writers } from "../../e2e/harness/two-regions.ts";
import { BenchError } from "../errors.ts";
import { median } from "../statistics.ts";
import { RegionNetwork } from "./region-network.ts";

const PARTS = ["latency", "switch", "loss", "shards"];
const LOSS_MS_MAX = 1000;
const WRITERS = 20;
/** Each client waits for its reply, and then for the pause. */
const LOADS = [
  { clients: 1, pauseMs: 0 },
  { clients: 20, pauseMs: 10 },
  { clients: 50, pauseMs: 0 },
];

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    "round-trip": { type: "string", default: "60" },
    rounds: { type: "string", default: "9" },
    seconds: { type: "string", default: "2" },
    shared: { type: "boolean", default: false },
  },
});
const parts = positionals.length === 0 ? PARTS : positionals;
if (!parts.every((part) => PARTS.includes(part))) {
  throw new BenchError(`the parts are ${PARTS.join(", ")}; not ${parts.join(", ")}`);
}
if (!isInside()) moveInside({ network: true });
const network = await RegionNetwork.create(Number(values["round-trip"]));
const { clusterOptions, settings } = network.nodes;
const memory = mkdtempSync("/dev/shm/ferrite-standby-");

async function withRegions(
  shards: number,
  isApart: boolean,
  work: (regions: TwoRegions) => Promise<void>,
): Promise<void> {
  const regions = await TwoRegions.start({
    ...clusterOptions,
    shards,
    settings: { ...settings, "gossip-port": "auto" },
    ...(isApart && {
      dataDir: (name) => (/[456]$/.test(name) ? join(memory, name) : null),
      launcherOf: (index) => [
        ...(index < 3 ? [] : ["chrt", "--idle", "0"]),
        ...clusterOptions.launcherOf!(index),
      ],
    }),
  });
  try {
    await work(regions);
  } finally {
    await regions.close();
  }
}

/** The median latency of a command, in ms. */
async function latencyMs(
  { host, port }: TestNode,
  { clients, pauseMs }: (typeof LOADS)[number],
  ...words: string[]
): Promise<number> {
  const timesMs: number[] = [];
  const endMs = performance.now() + Number(values.seconds) * 1000;
  const run = async (): Promise<void> => {
    const client = await RespClient.connect(port, host);
    for (let startMs = performance.now(); startMs < endMs; startMs = performance.now()) {
      const reply = await client.call(...words);
      if (typeof reply !== "string") throw new BenchError(`${words[0]}: ${JSON.stringify(reply)}`);
      timesMs.push(performance.now() - startMs);
      if (pauseMs > 0) await pause(2 * pauseMs * Math.random());
    }
    client.close();
  };
  await Promise.all(Array.from({ length: clients }, run));
  return median(timesMs);
}

async function compareLatency(regions: TwoRegions): Promise<void> {
  const plain = await TestCluster.start({
    ...clusterOptions,
    settings: { ...settings, "gossip-port": "auto" },
  });
  try {
    const clusters = [plain, regions.cluster.shards[0]];
    const leaders = await Promise.all(clusters.map(async (one) => one.nodes[await one.leader()]));
    for (const load of LOADS) {
      const rounds: number[][] = [];
      // The first two rounds warm up the compiler.
      for (let round = -2; round < Number(values.rounds); round++) {
        const timesMs = [0, 0];
        for (const side of round % 2 === 0 ? [0, 1] : [1, 0]) {
          timesMs[side] = await latencyMs(leaders[side], load, "SET", "key", "v".repeat(64));
          await clusters[side].caughtUp();
        }
        if (round >= 0) rounds.push(timesMs);
      }
      const [alone, beside] = [0, 1].map((side) =>
        median(rounds.map((one) => one[side])).toFixed(3),
      );
      const ratios = rounds.map(([one, other]) => other / one);
      console.log(
        `SET, ${load.clients} clients with pauses of ${load.pauseMs} ms: ${beside} ms with a standby, ${alone} ms without; ` +
          `ratio ${median(ratios).toFixed(2)} (${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}; target: at most 1.1)`,
      );
    }
    const read = await latencyMs(regions.nodesOf("west")[0], LOADS[0], "GET", "key");
    console.log(`GET on the standby at the default level: ${read.toFixed(1)} ms`);
  } finally {
    await plain.close();
  }
}

async function switchTwice(regions: TwoRegions): Promise<void> {
  const [node] = regions.nodesOf("east");
  const writers = new Writers(node, WRITERS, "switch");
  for (const region of ["west", "east"]) {
    await writers.advance(500);
    const startMs = performance.now();
    const { exitCode, errorOutput } = await regions.ferrite(node, "standby", "switch", region);
    if (exitCode !== 0) throw new BenchError(errorOutput);
    console.log(`switch to ${region}: ${secondsSince(startMs)}`);
  }
  await writers.advance(500);
  await writers.stop();
  const { acknowledged, errors } = writers;
  const missing = await writers.missingAt(node);
  const pauseMs = acknowledged.reduce(
    (most, { atMs }, at) => Math.max(most, atMs - (acknowledged[at - 1]?.atMs ?? atMs)),
    0,
  );
  console.log(
    `  ${acknowledged.length} writes, ${missing.length} lost, ${errors.length} failed; longest pause ${pauseMs.toFixed(0)} ms`,
  );
  if (missing.length + errors.length > 0) throw new BenchError(`the switch failed: ${errors[0]}`);
}

async function loseRegion(regions: TwoRegions): Promise<void> {
  const { cluster } = regions;
  const [east, west] = [regions.nodesOf("east"), regions.nodesOf("west")];
  const yes = await regions.confirmation();
  const writers = new Writers(east[0], WRITERS, "loss");
  await writers.advance(20_000);
  if (cluster.shards.length > 1) {
    const slotCount = async (): Promise<number> =>
      countSlots((await cluster.list())!.shards[1].slots);
    const before = await slotCount();
    await cluster.call("FERRITE.SHARD", "REMOVE", "1");
    await until("the second move runs", async () => (await slotCount()) < before);
    await pause(Math.random() * 200);
  }
  const lostMs = performance.now();
  await network.setEast("down");
  await regions.destroy("east");
  await writers.stop();
  const moves = cluster.shards.length > 1 ? (await cluster.list(0, 3))!.moves.length : null;
  if (moves === 0) throw new BenchError("the moves ended before the failure");
  const promoting = regions.promote(west[0], ...yes);
  await until("the standby takes a write for each shard", async () => {
    const client = new RoutingClient(west[0]);
    // The keys belong to different shards.
    const written = Promise.all(["a", "b"].map((key) => client.call("SET", key, "1")));
    const replies = await Promise.race([written.catch(() => []), pause(500).then(() => [])]);
    await client.close();
    return replies[0] === "OK" && replies[1] === "OK";
  });
  const served = secondsSince(lostMs);
  const { exitCode, output, errorOutput } = await promoting;
  if (exitCode !== 0) throw new BenchError(output + errorOutput);
  const complete = secondsSince(lostMs);
  const missing = await writers.missingAt(west[0]);
  const lossMs = Math.max(0, lostMs - (missing.at(0)?.atMs ?? lostMs));
  console.log(
    `${output.replaceAll(/^(?=.)/gm, "  > ")}loss of the primary region${moves === null ? "" : `, ${moves} moves left`}: ` +
      `served after ${served}, all voters after ${complete}; ${missing.length} of ${writers.acknowledged.length} ` +
      `writes lost, the oldest acknowledged ${lossMs.toFixed(0)} ms before the failure`,
  );
  await network.setEast("up");
  if (lossMs > LOSS_MS_MAX) throw new BenchError("the standby lacks older writes");
}

function secondsSince(startMs: number): string {
  return `${((performance.now() - startMs) / 1000).toFixed(1)} s`;
}

try {
  if (parts.includes("latency")) await withRegions(1, !values.shared, compareLatency);
  if (parts.includes("switch")) await withRegions(1, false, switchTwice);
  if (parts.includes("loss")) await withRegions(1, false, loseRegion);
  if (parts.includes("shards")) await withRegions(2, false, loseRegion);
} finally {
  network.close();
  rmSync(memory, { recursive: true, force: true });
}
