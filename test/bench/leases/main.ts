/**
 * Compares the default read consistency with `session` on two clusters of three nodes, in alternating runs. Every node serves reads
 * throughout, because a follower holds a lease only while it does.
 *
 *   pnpm bench leases [--rows kill-leader,set] [--rounds 5] [--stops 20]
 *
 * `--rounds` is for the throughput rows, and `--stops` for the write pauses.
 */
import { parseArgs } from "node:util";
import { pause, TestCluster, until } from "../../e2e/harness/cluster.ts";
import { CounterWorkload } from "../../e2e/load/counter-workload.ts";
import { LoadClient } from "../../e2e/load/load-client.ts";
import { threadTimes } from "../budget/thread-times.ts";
import { BenchError } from "../errors.ts";
import type { LoadJob } from "../load/job.ts";
import { runLoad } from "../load/run-load.ts";
import { median } from "../statistics.ts";

const NODES = [0, 1, 2];
const LOAD = {
  connections: 50,
  pipeline: 1,
  keyCount: 10_000,
  valueBytes: 64,
  warmupMs: 0,
  durationMs: 1000,
  seed: 1,
};
/** The test harness changes these two settings from their production defaults. */
const DEFAULTS = { "gossip-port": "auto", "disk-stall-timeout-ms": "0" };
const SESSION = { ...DEFAULTS, "read-consistency": "session", "lease-reads": "no" };
const READ_INTERVAL_MS = 20;
/** A wait that is long enough for a follower to get a lease. */
const LEASE_WAIT_MS = 300;
/** The wait after a start, because a node loads more code after it is ready. */
const SETTLE_MS = 2000;
const WRITES_AFTER_STOP = 32;

/** Nodes are identified by their offset from the leader's index. */
const LEADER = 0;
const FOLLOWER = 1;

type Workload = Pick<LoadJob, "kind"> & Partial<LoadJob>;

const ROWS: Readonly<Record<string, () => Promise<string>>> = {
  "kill-leader": () => comparePauses(LEADER, "SIGKILL"),
  "restart-follower": () => comparePauses(FOLLOWER, "SIGTERM"),
  "restart-leader": () => comparePauses(LEADER, "SIGTERM"),
  set: () => compareThroughput(LEADER, { kind: "set" }),
  get: () => compareThroughput(FOLLOWER, { kind: "get", pipeline: 16 }),
  "set-get": () =>
    compareThroughput(FOLLOWER, { kind: "set", alternate: ["GET", "key:{n}"], pipeline: 16 }),
  "get-expiring": async () => {
    await fill({ command: ["SET", "exp:{n}", "x".repeat(LOAD.valueBytes), "EX", "86400"] });
    return compareThroughput(FOLLOWER, { kind: "get", command: ["GET", "exp:{n}"], pipeline: 16 });
  },
};

const { values } = parseArgs({
  options: {
    rows: { type: "string", default: Object.keys(ROWS).join() },
    rounds: { type: "string", default: "5" },
    stops: { type: "string", default: "20" },
  },
});
const rows = values.rows.split(",");
if (!rows.every((row) => Object.hasOwn(ROWS, row))) {
  throw new BenchError(`--rows takes a comma-separated list of: ${Object.keys(ROWS).join(", ")}`);
}

/** The two clusters: first the one with `session` reads, then the one with default settings. */
const clusters: TestCluster[] = [];
let counters = 0;

async function fill(job: Partial<LoadJob> = {}): Promise<void> {
  for (const { nodes } of clusters) {
    await runLoad({ ...LOAD, ...job, kind: "fill", durationMs: 30_000, ports: [nodes[0].port] });
  }
}

/** Runs `work` while these nodes serve reads. A read may be refused during a failover. */
async function whileReading<Result>(
  cluster: TestCluster,
  nodes: readonly number[],
  work: () => Promise<Result>,
): Promise<Result> {
  const done = new AbortController();
  const read = async (node: number): Promise<void> => {
    const client = await cluster.client(node);
    while (!done.signal.aborted) {
      await client.call("GET", "key");
      await pause(READ_INTERVAL_MS);
    }
    client.close();
  };
  const working = pause(LEASE_WAIT_MS).then(work);
  const [result] = await Promise.all([working.finally(() => done.abort()), ...nodes.map(read)]);
  return result;
}

/** The results of `measure` on the `session` cluster and on the default one, for each round. */
async function inTurn<Result>(
  rounds: string,
  measure: (cluster: TestCluster) => Promise<Result>,
): Promise<Result[][]> {
  const results = [];
  for (let round = 0; round < Number(rounds); round++) {
    results.push([await measure(clusters[0]), await measure(clusters[1])]);
  }
  return results;
}

function cpuTimeUs(cluster: TestCluster): number {
  return NODES.flatMap((node) => [...threadTimes(cluster.pid(node)).values()]).reduce(
    (sum, timeUs) => sum + timeUs,
  );
}

async function compareThroughput(offset: number, job: Workload): Promise<string> {
  const measure = (cluster: TestCluster): Promise<{ perSecond: number; cpuUs: number }> =>
    whileReading(cluster, NODES, async () => {
      const { port } = cluster.nodes[((await cluster.leader()) + offset) % NODES.length];
      const beforeUs = cpuTimeUs(cluster);
      const { operations, operationsPerSecond } = await runLoad({ ...LOAD, ...job, ports: [port] });
      return {
        perSecond: operationsPerSecond,
        cpuUs: (cpuTimeUs(cluster) - beforeUs) / operations,
      };
    });
  // The first round is a warm-up.
  await inTurn("1", measure);
  const rounds = await inTurn(values.rounds, measure);
  const ratios = rounds.map(([base, ours]) => ours.perSecond / base.perSecond);
  const cpuRatio = median(rounds.map(([base, ours]) => ours.cpuUs / base.cpuUs));
  const each = ratios.map((ratio) => ratio.toFixed(2)).join(" ");
  return `throughput ${median(ratios).toFixed(2)} (${each}), CPU per request ${cpuRatio.toFixed(2)}`;
}

/** The longest time without an acknowledgement for a client on each other node, from the signal until the node serves reads again. */
async function writePauseMs(
  cluster: TestCluster,
  offset: number,
  signal: NodeJS.Signals,
): Promise<number> {
  await pause(SETTLE_MS);
  const stopped = ((await cluster.leader()) + offset) % NODES.length;
  const others = NODES.filter((node) => node !== stopped);
  const workloads = others.map(() => new CounterWorkload(`pause:${counters++}`));
  const writers = await Promise.all(
    others.map(async (node, at) => new LoadClient(await cluster.client(node), workloads[at])),
  );
  const serveReads = (): Promise<void> => whileReading(cluster, [stopped], async () => undefined);
  await whileReading(cluster, others, async () => {
    await serveReads();
    for (const writer of writers) writer.mark();
    await cluster.end(stopped, signal);
    const enough = writers.map(({ acknowledged }) => acknowledged + WRITES_AFTER_STOP);
    await until("writes continue", () =>
      writers.every(({ acknowledged }, at) => acknowledged >= enough[at]),
    );
    cluster.spawn(stopped);
    await cluster.ready(stopped);
    await serveReads();
  });
  await Promise.all(writers.map((writer) => writer.stop()));
  if (workloads.some((workload) => workload.count("refused") + workload.count("unknown") > 0)) {
    throw new BenchError(`a write failed after ${signal}`);
  }
  return Math.max(...writers.map(({ longestGapMs }) => longestGapMs));
}

async function comparePauses(offset: number, signal: NodeJS.Signals): Promise<string> {
  const rounds = await inTurn(values.stops, (cluster) => writePauseMs(cluster, offset, signal));
  const [session, ours] = clusters.map((_, at) => {
    const pausesMs = rounds.map((round) => Math.round(round[at]));
    return `median ${median(pausesMs)} ms, longest ${Math.max(...pausesMs)} ms`;
  });
  return `write pause ${ours} (session: ${session})`;
}

try {
  for (const settings of [SESSION, DEFAULTS]) {
    clusters.push(await TestCluster.start({ settings }));
    await clusters.at(-1)!.newestLevel();
  }
  await fill();
  const level = (await clusters[1].call(0, "FERRITE.CONSISTENCY")) as string;
  process.stdout.write(`default settings (${level}) against session\n`);
  for (const row of rows) process.stdout.write(`${row}: ${await ROWS[row]()}\n`);
} finally {
  for (const cluster of clusters) await cluster.close();
}
