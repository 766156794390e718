/** How long news takes in a cluster of some size, and what talking costs each member. */
import { factsOf, SimulatedCluster } from "../support/simulated-cluster.ts";

export interface Convergence {
  readonly size: number;
  /** From nobody knowing anybody to all knowing all; the median of the seeds. */
  readonly formedMs: number;
  /** From one member saying something new to all having it, when it had been quiet; the median. */
  readonly spreadMs: number;
  /** What comes in at one member when nothing happens. */
  readonly messagesPerSecond: number;
  readonly bytesPerSecond: number;
}

const TIMEOUT_MS = 120_000;
/** Until the intervals have grown, and over how long the traffic is averaged. */
const SETTLE_MS = 600_000;
const QUIET_MS = 600_000;

export function measureConvergence(size: number, seeds: number): Convergence {
  const runs = Array.from({ length: seeds }, (_, at) => measureOnce(size, at + 1));
  return {
    size,
    formedMs: median(runs.map(({ formedMs }) => formedMs)),
    spreadMs: median(runs.map(({ spreadMs }) => spreadMs)),
    messagesPerSecond: median(runs.map(({ messagesPerSecond }) => messagesPerSecond)),
    bytesPerSecond: median(runs.map(({ bytesPerSecond }) => bytesPerSecond)),
  };
}

function measureOnce(size: number, seed: number): Convergence {
  const cluster = new SimulatedCluster(size, seed);
  const { clock } = cluster;
  const took = (what: string): number => {
    const beganMs = clock.nowMs();
    if (clock.runUntil(() => cluster.isAgreed(), TIMEOUT_MS)) return clock.nowMs() - beganMs;
    throw new Error(`${size} members have not agreed: ${what}, seed ${seed}`);
  };
  const formedMs = took("forming");
  clock.run(SETTLE_MS);
  const before = cluster.received();
  clock.run(QUIET_MS);
  const after = cluster.received();
  const perSecond = size * (QUIET_MS / 1000);
  const [first] = cluster.members;
  if (first === undefined) throw new Error("a cluster has members");
  first.facts = factsOf(first.name, first.facts.appliedIndex + 1);
  first.agent.sayFacts(first.facts);
  return {
    size,
    formedMs,
    spreadMs: took("news"),
    messagesPerSecond: (after.messages - before.messages) / perSecond,
    bytesPerSecond: (after.bytes - before.bytes) / perSecond,
  };
}

function median(values: readonly number[]): number {
  return values.toSorted((one, other) => one - other)[Math.floor(values.length / 2)] ?? 0;
}
