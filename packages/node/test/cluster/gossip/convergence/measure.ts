/** Measures how long gossip takes to converge in a cluster, and the traffic per member. */
import { factsOf, SimulatedCluster } from "../support/simulated-cluster.ts";

export interface Convergence {
  readonly size: number;
  /** Median time from the start until every member knows all others. */
  readonly formedMs: number;
  /** Median time for one update to reach all members of an idle cluster. */
  readonly spreadMs: number;
  /** Inbound traffic of one idle member. */
  readonly messagesPerSecond: number;
  readonly bytesPerSecond: number;
}

const TIMEOUT_MS = 120_000;
/** The time that the gossip intervals need to reach their maximum. Traffic is averaged over a period of the same length. */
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
  first.agent.publishFacts(first.facts);
  return {
    size,
    formedMs,
    spreadMs: took("spreading an update"),
    messagesPerSecond: (after.messages - before.messages) / perSecond,
    bytesPerSecond: (after.bytes - before.bytes) / perSecond,
  };
}

function median(values: readonly number[]): number {
  return values.toSorted((one, other) => one - other)[Math.floor(values.length / 2)] ?? 0;
}
