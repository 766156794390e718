/** Measures the latency of cold reads (of values on disk) against Kvrocks, and their effect on hot reads (of values in memory). */
import { join } from "node:path";
import type { TestCluster } from "../../e2e/harness/cluster.ts";
import { BenchError } from "../errors.ts";
import type { LoadResult } from "../load/job.ts";
import { keysInOrder, type KeySequence } from "../load/key-sequence.ts";
import { runLoad } from "../load/run-load.ts";
import { infoField } from "../peers/peer.ts";
import { median } from "../statistics.ts";
import { setPageCache, storageReadBytes } from "./files.ts";
import type { Server } from "./kvrocks.ts";
import {
  runTraffic,
  trafficDuring,
  VALUE_BYTES,
  withoutFailures,
  type Traffic,
} from "./value-client.ts";

const FILL_TIMEOUT_MS = 60_000;
const ROUNDS = 3;
const READS_PER_ROUND_MAX = 2000;
/** The step between the keys that are read. It is a prime, so that consecutive reads are far apart. */
const STRIDE = 1_000_003;
/** Below this share of cache misses, a measurement is not one of cold reads. */
const MISS_SHARE_MIN = 0.8;
const HOT = { keyCount: 200, connections: 50 };
const COLD_CLIENTS = 4;

export interface Loaded {
  readonly cluster: TestCluster;
  readonly keyCount: number;
  readonly durationMs: number;
}

/** The older half of the sessions has moved to disk. */
const coldKeyCount = ({ keyCount }: Loaded): number => Math.floor(keyCount / 2);

/** Visits every cold key before it repeats one, so that a repeated key has left the cache. */
function coldKeys(loaded: Loaded): KeySequence {
  let drawn = 0;
  return { next: () => (drawn++ * STRIDE) % coldKeyCount(loaded) };
}

async function cacheMisses(port: number): Promise<number> {
  return Number(await infoField(port, "tiering", "tiering_cache_misses"));
}

/** Returns the share of the reads that missed Ferrite's cache as text. Throws BenchError if it is too small. */
function checkedMissShare(misses: number, reads: number): string {
  const text = `${((100 * misses) / reads).toFixed(1)}% missed Ferrite's cache`;
  if (misses >= reads * MISS_SHARE_MIN) return text;
  throw new BenchError(`of the reads that should be cold, only ${text}: use more data`);
}

export async function measureColdGets(loaded: Loaded, kvrocks: Server | null): Promise<void> {
  const { cluster } = loaded;
  const leader = await cluster.leader();
  const { port, dataDir } = cluster.nodes[leader];
  const ferrite = { port, pid: cluster.pid(leader), folder: join(dataDir, "cold") };
  await compareColdGets(loaded, kvrocks === null ? [ferrite] : [ferrite, kvrocks]);
}

/** The servers take turns, and both read the same keys. The first round is a warm-up. */
async function compareColdGets(loaded: Loaded, servers: readonly Server[]): Promise<void> {
  const keyCount = coldKeyCount(loaded);
  const reads = Math.min(READS_PER_ROUND_MAX, Math.floor(keyCount / (2 * (ROUNDS + 1))));
  const sequence = coldKeys(loaded);
  for (const state of ["warm", "cold"] as const) {
    const samples = servers.map(() => ({ timesMs: [] as number[], storageBytes: 0 }));
    const missesBefore = await cacheMisses(servers[0].port);
    for (let round = 0; round <= ROUNDS; round++) {
      const keys = Array.from({ length: reads }, () => sequence.next());
      for (const [at, { port, pid, folder }] of servers.entries()) {
        if ((round === 0 || state === "cold") && !setPageCache(folder, state)) {
          return console.log(`skipped: cold HGET with a ${state} page cache, because dd failed.`);
        }
        const bytesBefore = storageReadBytes(pid);
        const timesMs = await timeGets(port, keys);
        if (round === 0) continue;
        samples[at].timesMs.push(...timesMs);
        samples[at].storageBytes += storageReadBytes(pid) - bytesBefore;
      }
    }
    const misses = (await cacheMisses(servers[0].port)) - missesBefore;
    const mediansMs = samples.map(({ timesMs }) => median(timesMs));
    const [ours, theirs] = samples.map(({ timesMs, storageBytes }, at) => {
      const bytes = (storageBytes / timesMs.length).toFixed(0);
      return `${(mediansMs[at] * 1000).toFixed(0)} µs (${bytes} bytes from storage per read)`;
    });
    const ratio = (mediansMs[0] / mediansMs[1]).toFixed(2);
    console.log(
      `cold HGET, one client, ${state} page cache, median of ${ROUNDS * reads}: ${ours}; ` +
        checkedMissShare(misses, (ROUNDS + 1) * reads) +
        (servers.length > 1 ? `; Kvrocks ${theirs}; ratio ${ratio} (target: at most 1.5)` : ""),
    );
  }
}

async function timeGets(port: number, keys: readonly number[]): Promise<readonly number[]> {
  const timesMs: number[] = [];
  const result = await runTraffic({
    ports: [port],
    connections: 1,
    pipeline: 1,
    keys: keysInOrder(keys.length),
    send: async (client, [at]) => {
      const sentMs = performance.now();
      const wrong = await client.get([keys[at]]);
      timesMs.push(performance.now() - sentMs);
      return wrong;
    },
  });
  withoutFailures("cold HGET", result);
  return timesMs;
}

/**
 * All clients use the leader. The rounds alternate, and the result is the median of their ratios. `delayMs` is the time that
 * the nodes add to each read of a segment.
 */
export async function measureHotGets(loaded: Loaded, delayMs: number): Promise<void> {
  const { cluster, durationMs } = loaded;
  const { port, dataDir } = cluster.nodes[await cluster.leader()];
  const job = { ...HOT, ports: [port], pipeline: 1, valueBytes: 0, warmupMs: 0, seed: 1 };
  const write = ["SET", "hot:{n}", "x".repeat(VALUE_BYTES)];
  await runLoad({ ...job, kind: "fill", command: write, durationMs: FILL_TIMEOUT_MS });
  const read = { ...job, command: ["GET", "hot:{n}"], warmupMs: durationMs / 5, durationMs };
  const readHot = (): Promise<LoadResult> => runLoad({ ...read, kind: "command" });
  setPageCache(join(dataDir, "cold"), "warm");
  await readHot();
  const connections = COLD_CLIENTS;
  const keys = coldKeys(loaded);
  const sentAtMs: number[] = [];
  const timesMs: number[] = [];
  const send: Traffic["send"] = async (client, drawn) => {
    const startMs = performance.now();
    sentAtMs.push(Date.now());
    const wrong = await client.get(drawn);
    timesMs.push(performance.now() - startMs);
    return wrong;
  };
  const traffic = { ports: [port], connections, pipeline: 1, keys, send };
  const rounds: { alone: LoadResult; beside: LoadResult; coldPerSecond: number }[] = [];
  const missesBefore = await cacheMisses(port);
  for (let round = 0; round < ROUNDS; round++) {
    const alone = await readHot();
    const [result, beside] = await trafficDuring(traffic, readHot);
    withoutFailures("cold HGET", result);
    // The cold readers are faster while the generator starts, so only the measured time counts.
    const { startedAtMs, measuredMs } = beside;
    const counted = sentAtMs.filter((ms) => ms >= startedAtMs && ms < startedAtMs + measuredMs);
    rounds.push({ alone, beside, coldPerSecond: (counted.length * 1000) / measuredMs });
  }
  const missed = checkedMissShare((await cacheMisses(port)) - missesBefore, sentAtMs.length);
  const coldMs = median(timesMs);
  if (coldMs < delayMs) throw new BenchError(`the delay of ${delayMs} ms has had no effect`);
  const compared = (field: "latencyP99Ms" | "operationsPerSecond", digits: number): string => {
    const [alone, beside] = (["alone", "beside"] as const).map((side) =>
      median(rounds.map((round) => round[side][field])).toFixed(digits),
    );
    const ratio = median(rounds.map((round) => round.beside[field] / round.alone[field]));
    return `${alone} alone, ${beside} beside them, ratio ${ratio.toFixed(2)}`;
  };
  const coldPerSecond = median(rounds.map((round) => round.coldPerSecond)).toFixed(0);
  console.log(
    `hot GET of ${HOT.connections} clients and ${connections} cold readers, ${delayMs} ms added to each disk read:\n` +
      `  p99 in ms: ${compared("latencyP99Ms", 2)} (target: at most 2)\n` +
      `  per second: ${compared("operationsPerSecond", 0)}\n` +
      `  cold readers, warm page cache: ${coldPerSecond}/s, median ${coldMs.toFixed(2)} ms, ${missed}`,
  );
}
