/**
 * `pnpm bench tiering [baseline verify cold-get stream restart hot-get slow-disk catch-up drain churn]`: three nodes that hold ten times
 * their `maxmemory`, a quarter each in session hashes, BullMQ jobs, one stream with consumer groups, and one list. A node is killed, and the
 * run fails, if its resident memory passes the limit. Wrong values, client errors and elections during the catch-up fail it too. It
 * needs Linux, and `slow-disk` needs gcc.
 *
 *   --data MIB           default 5120
 *   --maxmemory MIB      default 512
 *   --resident-max MIB   default 1024
 *   --seconds S          measured time of each round of `hot-get` and `slow-disk`; default 5
 *   --drained N          the number of jobs that `drain` takes from the backlog, oldest first; default 50000
 *   --delay MS           what `slow-disk` adds to each read of a segment; default 5
 *
 * `baseline` first loads the same data into three nodes without `maxmemory`, for the ratios of the load, the restart and the drain.
 * It needs 3.5 times the data in memory and up to 12 times on disk, in TMPDIR. `cold-get` and `stream` compare with the program that
 * KVROCKS names, or `kvrocks`: micromamba create --prefix DIR --channel conda-forge kvrocks=2.14.0
 */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { pause, TestCluster } from "../../e2e/harness/cluster.ts";
import { BenchError } from "../errors.ts";
import { keysDrawn } from "../load/key-sequence.ts";
import { infoField, waitUntil } from "../peers/peer.ts";
import { respCall } from "../peers/resp-call.ts";
import { median } from "../statistics.ts";
import { consumeStream, dataSetOf, drainJobs, loadDataSet, readBack } from "./data-set.ts";
import { folderBytes } from "./files.ts";
import { withKvrocks, type Server } from "./kvrocks.ts";
import { MemoryWatchdog } from "./memory-watchdog.ts";
import { measureColdGets, measureHotGets } from "./reads.ts";
import { SlowDisk } from "./slow-disk.ts";
import { keyName, trafficDuring, withoutFailures, type Traffic } from "./value-client.ts";

const MEBIBYTE = 1024 * 1024;
const PARTS =
  "baseline verify cold-get stream restart hot-get slow-disk catch-up drain churn".split(" ");
const RESTARTS = 3;
const TIMEOUT_MS = 1_800_000;
const RESTART_POLL_MS = 20;
/** The `churn` part writes `turnovers` times as many sessions as the data set has, and the keys of every second pipeline expire. */
const CHURN = { turnovers: 2, expiryMs: 2000, sampleMs: 250 };

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    data: { type: "string", default: "5120" },
    maxmemory: { type: "string", default: "512" },
    "resident-max": { type: "string", default: "1024" },
    seconds: { type: "string", default: "5" },
    drained: { type: "string", default: "50000" },
    delay: { type: "string", default: "5" },
  },
});
const parts = positionals.length === 0 ? PARTS : positionals;
if (!parts.every((part) => PARTS.includes(part))) {
  throw new BenchError(`the parts are ${PARTS.join(", ")}; not ${parts.join(", ")}`);
}
for (const [name, value] of Object.entries(values)) {
  if (!(Number(value) > 0)) throw new BenchError(`--${name} must be a positive number`);
}
const dataBytes = Math.floor(Number(values.data) * MEBIBYTE);
const maxMemoryBytes = Math.floor(Number(values.maxmemory) * MEBIBYTE);
const dataSet = dataSetOf(dataBytes);
const keyCount = dataSet.sessions;
const slowDisk = new SlowDisk();
const mebibytes = (bytes: number): string => `${(bytes / MEBIBYTE).toFixed(0)} MiB`;

async function withCluster<T>(
  settings: Readonly<Record<string, string>>,
  work: (cluster: TestCluster) => Promise<T>,
): Promise<T> {
  // The harness tolerates stalled disks, which would hide elections. 0 is the product's default.
  const cluster = await TestCluster.start({
    settings: { "disk-stall-timeout-ms": "0", ...settings },
    environmentOf: () => slowDisk.environment,
  });
  try {
    await cluster.newestLevel();
    return await work(cluster);
  } finally {
    await cluster.close();
  }
}

const leaderPort = async (cluster: TestCluster): Promise<number> =>
  cluster.nodes[await cluster.leader()].port;

/** Returns bytes per second. */
async function load(cluster: TestCluster, name: string): Promise<number> {
  const perSecond = await loadDataSet(await leaderPort(cluster), dataSet);
  console.log(`load, ${name}: ${mebibytes(perSecond)}/s`);
  await cluster.caughtUp();
  return perSecond;
}

async function verify(cluster: TestCluster, index: number): Promise<void> {
  const { port, name } = cluster.nodes[index];
  const { wrong, values: count, seconds } = await readBack(port, dataSet);
  console.log(`read back on ${name}: ${wrong} of ${count} wrong, in ${seconds.toFixed(1)} s`);
  if (wrong > 0) throw new BenchError(`${wrong} values are wrong on ${name}`);
}

/** Returns jobs per second. */
async function drain(cluster: TestCluster, name: string): Promise<number> {
  const jobs = Math.min(Math.ceil(Number(values.drained)), dataSet.jobs);
  const perSecond = await drainJobs(await leaderPort(cluster), jobs);
  console.log(`BullMQ drains ${jobs} jobs, ${name}: ${perSecond.toFixed(0)}/s`);
  return perSecond;
}

async function compareStreams(cluster: TestCluster, kvrocks: Server | null): Promise<void> {
  for (const way of ["XREAD", "XREADGROUP and XACK"] as const) {
    const ours = await consumeStream(await leaderPort(cluster), dataSet, way);
    const theirs = kvrocks && (await consumeStream(kvrocks.port, dataSet, way));
    console.log(
      `one consumer reads the stream from its start with ${way}: ${ours.toFixed(0)} entries/s` +
        (theirs === null
          ? ""
          : `; Kvrocks ${theirs.toFixed(0)}/s; ratio ${(ours / theirs).toFixed(2)} (target: at least 1)`),
    );
  }
}

/** Starts a node, and returns the time until it has served the oldest and the newest session. */
async function timeStart(cluster: TestCluster, index: number): Promise<number> {
  const { port, name } = cluster.nodes[index];
  const serves = async (key: number): Promise<boolean> =>
    (await respCall(port, "HGET", keyName(key), "user")) === String(key);
  const startMs = performance.now();
  cluster.spawn(index);
  const check = async (): Promise<boolean> => {
    if (!cluster.isRunning(index)) throw new Error(`${name} exited:\n${cluster.log(index)}`);
    return (await serves(0)) && (await serves(keyCount - 1));
  };
  await waitUntil(`start of ${name}`, TIMEOUT_MS, check, RESTART_POLL_MS);
  return performance.now() - startMs;
}

const followerOf = async (cluster: TestCluster): Promise<number> =>
  ((await cluster.leader()) + 1) % cluster.nodes.length;

/** Returns the median restart time in ms. The page cache is not dropped between restarts. */
async function restart(cluster: TestCluster, name: string): Promise<number> {
  const follower = await followerOf(cluster);
  const timesMs: number[] = [];
  for (let round = 0; round < RESTARTS; round++) {
    await cluster.end(follower, "SIGKILL");
    timesMs.push(await timeStart(cluster, follower));
  }
  const times = timesMs.map((ms) => ms.toFixed(0)).join(", ");
  console.log(`restart of a follower after kill -9, ${name}: ${times} ms`);
  return median(timesMs);
}

async function catchUp(cluster: TestCluster): Promise<void> {
  const wiped = await followerOf(cluster);
  const others = cluster.nodes.filter(({ index }) => index !== wiped);
  const term = async (): Promise<number> => {
    const states = await Promise.all(others.map(({ index }) => cluster.status(index)));
    return Math.max(...states.map((state) => Number(state.get("term"))));
  };
  const termBefore = await term();
  await cluster.end(wiped, "SIGKILL");
  rmSync(cluster.nodes[wiped].dataDir, { recursive: true });
  let sent = 0;
  const traffic: Traffic = {
    ports: others.map(({ port }) => port),
    connections: 8,
    pipeline: 1,
    keys: keysDrawn(keyCount, 1),
    send: (client, keys) => (sent++ % 2 === 0 ? client.set(keys) : client.get(keys)),
  };
  const [result, tookMs] = await trafficDuring(traffic, async () => {
    const startMs = performance.now();
    await timeStart(cluster, wiped);
    await cluster.ready(wiped);
    return performance.now() - startMs;
  });
  const elections = (await term()) - termBefore;
  console.log(
    `a wiped follower caught up in ${(tookMs / 1000).toFixed(1)} s, beside 8 clients with ` +
      `${result.perSecond.toFixed(0)} HGET and HSET/s: ${elections} elections, ${result.failures} ` +
      `client errors (target: none); slowest request ${result.slowestMs.toFixed(0)} ms`,
  );
  withoutFailures("catch-up", result);
  if (elections > 0) throw new BenchError(`${elections} elections during the catch-up`);
  if (parts.includes("verify")) await verify(cluster, wiped);
}

/** Compares the disk usage with the total length of the values on disk. Values in memory are left out, which makes the ratio larger. */
async function churn(cluster: TestCluster): Promise<void> {
  const port = await leaderPort(cluster);
  const drawn = keysDrawn(keyCount, 2);
  let writesLeft = CHURN.turnovers * keyCount;
  let sent = 0;
  const traffic: Traffic = {
    ports: [port],
    connections: 8,
    pipeline: 16,
    keys: { next: () => (writesLeft-- > 0 ? drawn.next() : -1) },
    send: (client, keys) => client.set(keys, sent++ % 2 === 0 ? CHURN.expiryMs : undefined),
  };
  const peak = { ratio: 0, liveBytes: 0, directoryBytes: 0 };
  const [result] = await trafficDuring(traffic, async () => {
    for (let isLast = false; !isLast; await pause(CHURN.sampleMs)) {
      isLast = writesLeft <= 0;
      for (const node of cluster.nodes) {
        const liveBytes = Number(await infoField(node.port, "tiering", "tiering_cold_bytes"));
        const ratio = folderBytes(join(node.dataDir, "cold")) / liveBytes;
        if (ratio > peak.ratio) Object.assign(peak, { ratio, liveBytes });
        peak.directoryBytes = Math.max(peak.directoryBytes, folderBytes(node.dataDir));
      }
    }
  });
  console.log(
    `overwrites and expiry, ${result.requests} writes at ${result.perSecond.toFixed(0)}/s: segment ` +
      `files peaked at ${peak.ratio.toFixed(2)} times ${mebibytes(peak.liveBytes)} of live cold ` +
      `values (target: below 2); largest data directory ${mebibytes(peak.directoryBytes)}; ` +
      `slowest pipeline ${result.slowestMs.toFixed(0)} ms`,
  );
  withoutFailures("churn", result);
}

interface Baseline {
  readonly perSecond: number;
  readonly restartMs: number;
  readonly jobsPerSecond: number;
}

async function measureBaseline(cluster: TestCluster): Promise<Baseline> {
  const perSecond = await load(cluster, "all in memory");
  let restartMs = Number.NaN;
  if (parts.includes("restart")) {
    // Without a log to replay, this is the baseline's fastest restart. The tiered node gets no such help.
    const saved = await cluster.call(await followerOf(cluster), "SAVE");
    if (saved !== "OK") throw new BenchError(`SAVE: ${JSON.stringify(saved)}`);
    restartMs = await restart(cluster, "all in memory, from a snapshot");
  }
  const jobsPerSecond = parts.includes("drain")
    ? await drain(cluster, "all in memory")
    : Number.NaN;
  return { perSecond, restartMs, jobsPerSecond };
}

async function measureTiered(
  cluster: TestCluster,
  baseline: Baseline | null,
  watchdog: MemoryWatchdog,
): Promise<void> {
  const reportPeak = (): void =>
    console.log(`  peak resident memory so far: ${mebibytes(watchdog.peakBytes)}`);
  const compare = (value: number, field: keyof Baseline, target: string): void => {
    if (baseline === null) return;
    console.log(`  ratio to all in memory: ${(value / baseline[field]).toFixed(2)} (${target})`);
  };
  compare(await load(cluster, "tiered"), "perSecond", "target: at least 0.7");
  const info = await cluster.info(await cluster.leader(), "tiering");
  const size = (name: string): string => mebibytes(Number(info.get(`tiering_${name}_bytes`)));
  console.log(`  ${size("hot")} hot, ${size("cold")} cold, ${size("disk")} of segment files`);
  reportPeak();
  if (parts.includes("verify")) for (const { index } of cluster.nodes) await verify(cluster, index);
  const loaded = { cluster, keyCount, durationMs: Number(values.seconds) * 1000 };
  if (parts.includes("cold-get") || parts.includes("stream")) {
    await withKvrocks(
      { directory: cluster.directory, maxMemoryBytes, dataSet },
      async (kvrocks) => {
        if (parts.includes("cold-get")) await measureColdGets(loaded, kvrocks);
        if (parts.includes("stream")) await compareStreams(cluster, kvrocks);
      },
    );
  }
  if (parts.includes("restart")) {
    compare(await restart(cluster, "tiered"), "restartMs", "target: at most 0.33");
  }
  if (parts.includes("hot-get")) await measureHotGets(loaded, 0);
  if (parts.includes("slow-disk")) {
    const delayMs = Number(values.delay);
    await slowDisk.during(cluster, delayMs, () => measureHotGets(loaded, delayMs));
  }
  reportPeak();
  if (parts.includes("catch-up")) await catchUp(cluster);
  // The remaining parts run last, because they remove data.
  if (parts.includes("drain")) {
    compare(await drain(cluster, "tiered"), "jobsPerSecond", "target: at least 0.5");
  }
  if (parts.includes("churn")) await churn(cluster);
}

console.log(
  `${mebibytes(dataBytes)} in ${dataSet.sessions} sessions, ${dataSet.jobs} jobs, and a stream and a list of ` +
    `${dataSet.elements} elements each; maxmemory ${mebibytes(maxMemoryBytes)}`,
);
const inMemory = parts.includes("baseline") ? await withCluster({}, measureBaseline) : null;
const tiered = { maxmemory: String(maxMemoryBytes), maxdisk: String(2 * dataBytes) };
await withCluster(tiered, async (cluster) => {
  const watchdog = new MemoryWatchdog(cluster, Number(values["resident-max"]) * MEBIBYTE);
  try {
    await measureTiered(cluster, inMemory, watchdog);
  } finally {
    // If the watchdog killed a node, its error replaces the one that the lost node caused.
    watchdog.stop();
    console.log(`peak resident memory of a node: ${mebibytes(watchdog.peakBytes)}`);
  }
});
