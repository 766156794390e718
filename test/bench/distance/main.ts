/**
 * `pnpm bench network-latency`: writes with added latency between the nodes, compared with three Redis servers with
 * `appendfsync always` and WAIT 1.
 *
 *   --delays A,B   milliseconds each way; default 0,1,30
 *   --rounds N     default 3
 *   --seconds S    measured time of one side of a round; default 2
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import type { LoadJob, LoadResult } from "../load/job.ts";
import { runLoad } from "../load/run-load.ts";
import { fullSettings } from "../settings.ts";
import { median } from "../statistics.ts";
import { PeerSwitch } from "../peer-switch.ts";
import type { Delay } from "./delay-proxy.ts";
import { startDistantFerrite, startDistantRedis, type DistantPeer } from "./distant-peers.ts";
import { roundTripMs } from "./round-trip.ts";

type Clients = Pick<LoadJob, "connections" | "pipeline">;

const LOADS: readonly Clients[] = [
  { connections: 1, pipeline: 1 },
  { connections: 200, pipeline: 1 },
  { connections: 200, pipeline: 16 },
  { connections: 200, pipeline: 128 },
];
const WARMUP_MS = 700;
/** One initial warm-up for the JIT compiler. */
const COMPILING_MS = 10_000;

const { values } = parseArgs({
  options: {
    delays: { type: "string", default: "0,1,30" },
    rounds: { type: "string", default: "3" },
    seconds: { type: "string", default: "2" },
  },
});

const peerSwitch = new PeerSwitch({ ...fullSettings, warmupMs: WARMUP_MS });

async function write(
  { ports }: DistantPeer,
  kind: LoadJob["kind"],
  clients: Clients,
  durationMs = Number(values.seconds) * 1000,
): Promise<LoadResult> {
  await peerSwitch.begin(String(ports[0]));
  const { keyCount, valueBytes } = fullSettings;
  const job = { kind, ports: [ports[0]], keyCount, valueBytes, seed: 1 };
  return runLoad({ ...job, ...clients, warmupMs: WARMUP_MS, durationMs });
}

/** The medians of the rounds: Ferrite, Redis and their ratio. */
async function measure(
  ferrite: DistantPeer,
  redis: DistantPeer,
  clients: Clients,
): Promise<readonly string[]> {
  const ours: LoadResult[] = [];
  const theirs: LoadResult[] = [];
  for (let round = 0; round < Number(values.rounds); round++) {
    if (round % 2 === 0) ours.push(await write(ferrite, "set", clients));
    theirs.push(await write(redis, "setWait", clients));
    if (round % 2 === 1) ours.push(await write(ferrite, "set", clients));
  }
  const ratios = ours.map((one, at) => one.operationsPerSecond / theirs[at].operationsPerSecond);
  return [...shown(ours), ...shown(theirs), median(ratios).toFixed(2)];
}

function shown(rounds: readonly LoadResult[]): readonly string[] {
  const rate = median(rounds.map(({ operationsPerSecond }) => operationsPerSecond));
  const latencyMs = median(rounds.map(({ latencyP50Ms }) => latencyP50Ms));
  return [Math.round(rate).toLocaleString("en-US"), latencyMs.toFixed(1)];
}

const folder = mkdtempSync(join(tmpdir(), "ferrite-distance-"));
const delay: Delay = { oneWayMs: 0 };
const started: DistantPeer[] = [];
try {
  started.push(await startDistantFerrite(delay));
  started.push(await startDistantRedis(folder, delay));
  const [ferrite, redis] = started;
  await write(ferrite, "set", LOADS[1], COMPILING_MS);
  const head = ["each way, ms", "round trip, ms", "clients × pipeline", "SET/s", "median, ms"];
  console.log(`| ${[...head, "redis, SET/s", "median, ms", "ratio"].join(" | ")} |`);
  console.log(`|${"---:|".repeat(head.length + 3)}`);
  for (const oneWayMs of values.delays.split(",")) {
    delay.oneWayMs = Number(oneWayMs);
    const line = [oneWayMs, (await roundTripMs(delay)).toFixed(1)];
    for (const clients of LOADS) {
      const cells = await measure(ferrite, redis, clients);
      const load = `${clients.connections} × ${clients.pipeline}`;
      console.log(`| ${[...line, load, ...cells].join(" | ")} |`);
    }
  }
} finally {
  await Promise.all(started.map((peer) => peer.stop()));
  rmSync(folder, { recursive: true, force: true });
}
