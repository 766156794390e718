/**
 * Measures failover with real processes. Clients write continuously to all followers, and each round records the
 * longest time that any connection went without an acknowledgement.
 */
import { pause, TestCluster, until } from "../../e2e/harness/cluster.ts";
import { CounterWorkload } from "../../e2e/load/counter-workload.ts";
import { LoadClient } from "../../e2e/load/load-client.ts";

/** A graceful stop, a crash and a hang. */
export const ENDS = ["SIGTERM", "SIGKILL", "SIGSTOP"] as const;
export type End = (typeof ENDS)[number];

export interface GapOptions {
  readonly end: End;
  readonly rounds: number;
  /** The number of client connections to each node other than the leader. */
  readonly clientsPerNode: number;
  /** The pause before each round. A restarted node loads code for another second after it is ready. */
  readonly restMs: number;
  /** Settings for every node, named as in the configuration file. */
  readonly settings: Readonly<Record<string, string>>;
}

export interface GapRound {
  readonly gapMs: number;
  /** Failed writes and consistency violations. */
  readonly errors: readonly string[];
}

/** The acknowledgements that every connection waits for before and after the leader fails. */
const WARM_WRITES = 32;

/** Calls `onRound` after each round. */
export async function measureGaps(
  options: GapOptions,
  onRound: (round: GapRound) => void = () => undefined,
): Promise<readonly GapRound[]> {
  // Restore the production defaults, including the gossip pings that detect a hung leader.
  const settings = { "gossip-port": "auto", "disk-stall-timeout-ms": "0", ...options.settings };
  const cluster = await TestCluster.start({ settings });
  try {
    const rounds: GapRound[] = [];
    for (let number = 0; number < options.rounds; number++) {
      await until("gossip on all nodes", () => haveGossip(cluster));
      await pause(options.restMs);
      const round = await measureOnce(cluster, options, number);
      rounds.push(round);
      onRound(round);
    }
    return rounds;
  } finally {
    await cluster.close();
  }
}

/** A node takes a second of CPU time to load the gossip library. Nodes with gossip disabled count as ready. */
async function haveGossip({ nodes }: TestCluster): Promise<boolean> {
  const metrics = await Promise.all(
    nodes.map(async ({ host, httpPort }) => {
      const answer = await fetch(`http://${host}:${httpPort}/metrics`);
      return await answer.text();
    }),
  );
  return metrics.every((text) => !/^ferrite_gossip_up 0$/m.test(text));
}

/** The load continues until the old leader is back, because its return must cause no errors either. */
async function measureOnce(
  cluster: TestCluster,
  { end, clientsPerNode }: GapOptions,
  round: number,
): Promise<GapRound> {
  const leader = await cluster.leader();
  const workloads: CounterWorkload[] = [];
  const load: LoadClient[] = [];
  for (const { index } of cluster.nodes) {
    if (index === leader) continue;
    for (let client = 0; client < clientsPerNode; client++) {
      const workload = new CounterWorkload(`gap:${round}:${index}:${client}`);
      workloads.push(workload);
      load.push(new LoadClient(await cluster.client(index), workload));
    }
  }
  await moreWrites(load);
  for (const client of load) client.mark();
  const pid = cluster.pid(leader);
  if (end === "SIGSTOP") process.kill(pid, end);
  else await cluster.end(leader, end);
  await moreWrites(load);
  const gapMs = Math.max(...load.map((client) => client.longestGapMs));
  if (end === "SIGSTOP") process.kill(pid, "SIGCONT");
  else cluster.spawn(leader);
  await cluster.ready(leader);
  await Promise.all(load.map((client) => client.stop()));
  return { gapMs, errors: await errorsOf(cluster, leader, workloads) };
}

/** Waits for more acknowledgements on every connection. A closed connection is skipped here and counts as an error. */
async function moreWrites(load: readonly LoadClient[]): Promise<void> {
  const enough = load.map((client) => client.acknowledged + WARM_WRITES);
  await until("writes on every connection", () =>
    load.every((client, at) => client.hasEnded || client.acknowledged >= enough[at]),
  );
}

async function errorsOf(
  cluster: TestCluster,
  node: number,
  workloads: readonly CounterWorkload[],
): Promise<readonly string[]> {
  const client = await cluster.client(node);
  try {
    // A node that was paused may not know yet that it is behind.
    await client.call("FERRITE.CONSISTENCY", "linearizable");
    const errors: string[] = [];
    for (const workload of workloads) {
      const [refused, unknown] = [workload.count("refused"), workload.count("unknown")];
      if (refused > 0) errors.push(`${refused} writes were refused`);
      if (unknown > 0) errors.push(`${unknown} writes have no known outcome`);
      errors.push(...(await workload.violations(client)));
    }
    return errors;
  } finally {
    client.close();
  }
}
