/** The latency of cold reads against Kvrocks, and the effect of cold reads on hot ones. */
import { join } from "node:path";
import type { TestCluster } from "../../e2e/harness/cluster.ts";
import { BenchError } from "../errors.ts";
import type { LoadResult } from "../load/job.ts";
import { keysDrawn, keysInOrder } from "../load/key-sequence.ts";
import { runLoad } from "../load/run-load.ts";
import { freePortBase } from "../peers/free-ports.ts";
import { infoField, waitUntil } from "../peers/peer.ts";
import { versionOf } from "../peers/programs.ts";
import { respCall } from "../peers/resp-call.ts";
import { ServerProcess } from "../peers/server-process.ts";
import { untilServersIdle } from "../peers/until-idle.ts";
import { median } from "../statistics.ts";
import { setPageCache, storageReadBytes } from "./files.ts";
import {
  loadValues,
  runTraffic,
  trafficDuring,
  VALUE_BYTES,
  withoutFailures,
  type Traffic,
} from "./value-client.ts";

const KVROCKS: string = process.env["KVROCKS"] ?? "kvrocks";
const START_TIMEOUT_MS = 60_000;
const ROUNDS = 3;
const READS_PER_ROUND_MAX = 2000;
/** A prime, so that consecutive reads are far apart and no key is read twice. */
const STRIDE = 1_000_003;
/** Below this share of cache misses, a measurement is not one of cold reads. */
const MISS_SHARE_MIN = 0.8;
const HOT = { keyCount: 200, connections: 50 };
const COLD_CLIENTS = [1, 4];

export interface Loaded {
  readonly cluster: TestCluster;
  readonly keyCount: number;
  readonly maxMemoryBytes: number;
  readonly durationMs: number;
}

interface Server {
  readonly port: number;
  readonly pid: number;
  readonly folder: string;
}

/** The older half of the keys has moved to disk. */
const coldKeyCount = ({ keyCount }: Loaded): number => Math.floor(keyCount / 2);

async function cacheMisses(port: number): Promise<number> {
  return Number(await infoField(port, "tiering", "tiering_cache_misses"));
}

/** Returns the share of the reads that missed Ferrite's cache as text. Throws BenchError if it is too small. */
function checkedMissShare(misses: number, reads: number): string {
  const text = `${((100 * misses) / reads).toFixed(1)}% missed Ferrite's cache`;
  if (misses >= reads * MISS_SHARE_MIN) return text;
  throw new BenchError(`of the reads that should be cold, only ${text}: use more data`);
}

export async function measureColdGets(loaded: Loaded): Promise<void> {
  const { cluster, keyCount, maxMemoryBytes } = loaded;
  const leader = await cluster.leader();
  const { port, dataDir } = cluster.nodes[leader];
  const ferrite = { port, pid: cluster.pid(leader), folder: join(dataDir, "cold") };
  const version = versionOf(KVROCKS);
  if (version === null) {
    console.log("skipped: the comparison with Kvrocks. Put kvrocks on the path, or set KVROCKS.");
    return await compareColdGets(loaded, [ferrite]);
  }
  const folder = join(cluster.directory, "kvrocks");
  const ownPort = await freePortBase([0]);
  const cacheMiB = Math.ceil(maxMemoryBytes / 2 ** 20);
  const args = ["--bind", "127.0.0.1", "--port", String(ownPort), "--dir", folder];
  args.push("--rocksdb.block_cache_size", String(cacheMiB));
  const server = new ServerProcess("kvrocks", KVROCKS, args, `${folder}.log`);
  try {
    await waitUntil("start of kvrocks", START_TIMEOUT_MS, async () => {
      server.assertRunning();
      return (await respCall(ownPort, "PING")) === "PONG";
    });
    const { perSecond } = await loadValues(ownPort, keysInOrder(keyCount));
    console.log(
      `${version}, one node without fsync, block cache ${cacheMiB} MiB: loaded ${perSecond.toFixed(0)} values/s`,
    );
    const seconds = async (field: string): Promise<number> =>
      Number(await infoField(ownPort, "cpu", field));
    await untilServersIdle(
      async () => 1000 * ((await seconds("used_cpu_user")) + (await seconds("used_cpu_sys"))),
    );
    const pid = Number(await infoField(ownPort, "server", "process_id"));
    await compareColdGets(loaded, [ferrite, { port: ownPort, pid, folder }]);
  } finally {
    await server.stop();
  }
}

/** The servers take turns, and both read the same keys. The first round is a warm-up. */
async function compareColdGets(loaded: Loaded, servers: readonly Server[]): Promise<void> {
  const keyCount = coldKeyCount(loaded);
  const reads = Math.min(READS_PER_ROUND_MAX, Math.floor(keyCount / (2 * (ROUNDS + 1))));
  let drawn = 0;
  for (const state of ["warm", "cold"] as const) {
    const samples = servers.map(() => ({ timesMs: [] as number[], storageBytes: 0 }));
    const missesBefore = await cacheMisses(servers[0].port);
    for (let round = 0; round <= ROUNDS; round++) {
      const keys = Array.from({ length: reads }, () => (drawn++ * STRIDE) % keyCount);
      for (const [at, { port, pid, folder }] of servers.entries()) {
        if ((round === 0 || state === "cold") && !setPageCache(folder, state)) {
          return console.log(`skipped: cold GET with a ${state} page cache, because dd failed.`);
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
      `cold GET, one client, ${state} page cache, median of ${ROUNDS * reads}: ${ours}; ` +
        checkedMissShare(misses, (ROUNDS + 1) * reads) +
        (servers.length > 1 ? `; Kvrocks ${theirs}; ratio ${ratio} (target: at most 2)` : ""),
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
  withoutFailures("cold GET", result);
  return timesMs;
}

/** All clients use the leader. The rounds alternate, and the result is the median of their ratios. */
export async function measureHotGets(loaded: Loaded): Promise<void> {
  const { cluster, durationMs } = loaded;
  const { port, dataDir } = cluster.nodes[await cluster.leader()];
  const job = { ...HOT, ports: [port], pipeline: 1, valueBytes: 0, warmupMs: 0, seed: 1 };
  const write = ["SET", "hot:{n}", "x".repeat(VALUE_BYTES)];
  await runLoad({ ...job, kind: "fill", command: write, durationMs: START_TIMEOUT_MS });
  const read = { ...job, command: ["GET", "hot:{n}"], warmupMs: durationMs / 5, durationMs };
  const readHot = (): Promise<LoadResult> => runLoad({ ...read, kind: "command" });
  setPageCache(join(dataDir, "cold"), "warm");
  await readHot();
  for (const connections of COLD_CLIENTS) {
    const keys = keysDrawn(coldKeyCount(loaded), connections);
    const sentAtMs: number[] = [];
    const send: Traffic["send"] = (client, drawn) => {
      sentAtMs.push(Date.now());
      return client.get(drawn);
    };
    const traffic = { ports: [port], connections, pipeline: 1, keys, send };
    const rounds: Record<"alone" | "beside" | "cold", number>[] = [];
    const missesBefore = await cacheMisses(port);
    for (let round = 0; round < ROUNDS; round++) {
      const alone = (await readHot()).operationsPerSecond;
      const [result, hot] = await trafficDuring(traffic, readHot);
      withoutFailures("cold GET", result);
      // The cold readers are faster while the generator starts, so only the measured time counts.
      const { startedAtMs, measuredMs, operationsPerSecond: beside } = hot;
      const counted = sentAtMs.filter((ms) => ms >= startedAtMs && ms < startedAtMs + measuredMs);
      rounds.push({ alone, beside, cold: (counted.length * 1000) / measuredMs });
    }
    const missed = checkedMissShare((await cacheMisses(port)) - missesBefore, sentAtMs.length);
    const rate = (field: "alone" | "beside" | "cold"): string =>
      `${median(rounds.map((each) => each[field])).toFixed(0)}/s`;
    const ratio = median(rounds.map(({ alone, beside }) => beside / alone)).toFixed(2);
    console.log(
      `hot GET, ${HOT.connections} clients: ${rate("alone")} alone, ${rate("beside")} beside ` +
        `${connections} cold readers; ratio ${ratio} (target: at least 0.8). ` +
        `Cold readers, warm page cache: ${rate("cold")}, ${missed}`,
    );
  }
}
