/**
 * Compares `lease` reads with `session` reads on two clusters of three nodes, in alternating runs.
 *
 *   pnpm leases [--rounds 5] [--writes 100000]
 */
import { parseArgs } from "node:util";
import { pause, TestCluster } from "../../e2e/harness/cluster.ts";
import { countStaleReads } from "../../e2e/load/stale-reads.ts";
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
/** Long enough for a follower to get a lease. */
const LEASE_WAIT_MS = 300;

type Workload = Pick<LoadJob, "kind"> & Partial<LoadJob> & { readonly hasWriter?: true };

const WORKLOADS: Readonly<Record<string, Workload>> = {
  GET: { kind: "get" },
  "GET, pipeline 16": { kind: "get", pipeline: 16 },
  "GET, 1 client": { kind: "get", connections: 1 },
  "GET during writes": { kind: "get", hasWriter: true },
  SET: { kind: "set" },
  "SET, 1 client": { kind: "set", connections: 1 },
};

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "5" },
    writes: { type: "string", default: "100000" },
  },
});

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

/** Followers hold leases only while they serve reads. */
async function readEverywhere(cluster: TestCluster): Promise<void> {
  for (const node of NODES) await cluster.call(node, "GET", "key");
}

function cpuTimeUs(cluster: TestCluster): number {
  return NODES.flatMap((node) => [...threadTimes(cluster.pid(node)).values()]).reduce(
    (sum, timeUs) => sum + timeUs,
  );
}

/** Writes go to the leader, and reads to a follower. */
async function measure(
  cluster: TestCluster,
  { hasWriter, ...job }: Workload,
): Promise<{ perSecond: number; cpuUs: number }> {
  await readEverywhere(cluster);
  const leader = await cluster.leader();
  const ports = (offset: number): number[] => [
    cluster.nodes[(leader + offset) % NODES.length].port,
  ];
  const beforeUs = cpuTimeUs(cluster);
  const [{ operations, operationsPerSecond }] = await Promise.all([
    runLoad({ ...LOAD, ...job, ports: ports(job.kind === "get" ? 1 : 0) }),
    hasWriter && runLoad({ ...LOAD, kind: "set", connections: 5, ports: ports(0) }),
  ]);
  return { perSecond: operationsPerSecond, cpuUs: (cpuTimeUs(cluster) - beforeUs) / operations };
}

async function compare(
  session: TestCluster,
  lease: TestCluster,
  workload: Workload,
): Promise<string> {
  const rounds = [];
  for (let round = 0; round < Number(values.rounds); round++) {
    rounds.push([await measure(session, workload), await measure(lease, workload)]);
  }
  const ratios = rounds.map(([base, ours]) => ours.perSecond / base.perSecond);
  const cpuRatio = median(rounds.map(([base, ours]) => ours.cpuUs / base.cpuUs));
  const each = ratios.map((ratio) => ratio.toFixed(2)).join(" ");
  return `throughput ${median(ratios).toFixed(2)} (${each}), CPU per request ${cpuRatio.toFixed(2)}`;
}

/** The slowest write at the leader while a lease holder gets the signal. */
async function writePauseMs(cluster: TestCluster, signal: NodeJS.Signals): Promise<number> {
  const leader = await cluster.leader();
  const holder = (leader + 1) % NODES.length;
  const client = await cluster.client(leader);
  await readEverywhere(cluster);
  await pause(LEASE_WAIT_MS);
  const ended = cluster.end(holder, signal);
  let slowestMs = 0;
  for (const endMs = performance.now() + LOAD.durationMs; performance.now() < endMs;) {
    const startMs = performance.now();
    const reply = await client.call("SET", "key", "value");
    if (reply !== "OK") throw new BenchError(`SET failed: ${JSON.stringify(reply)}`);
    slowestMs = Math.max(slowestMs, performance.now() - startMs);
  }
  client.close();
  await ended;
  cluster.spawn(holder);
  await cluster.ready(holder);
  return Math.round(slowestMs);
}

const clusters: TestCluster[] = [];
try {
  for (const level of ["session", "lease"]) {
    const cluster = await TestCluster.start({
      settings: {
        "read-consistency": level,
        "lease-reads": level === "lease" ? "yes" : "no",
        "election-timeout-ms": "500",
      },
    });
    clusters.push(cluster);
    const stale = await countStaleReads(cluster, Number(values.writes));
    print(`${level}: ${stale} of ${values.writes} reads at another node were stale`);
    await measure(cluster, { kind: "fill", durationMs: 30_000 });
  }
  const [session, lease] = clusters;
  for (const [name, workload] of Object.entries(WORKLOADS)) {
    print(`${name}: ${await compare(session, lease, workload)}`);
  }
  for (const signal of ["SIGTERM", "SIGKILL"] as const) {
    print(`slowest write after ${signal} of a holder: ${await writePauseMs(lease, signal)} ms`);
  }
} finally {
  for (const cluster of clusters) await cluster.close();
}
