/** Kills or partitions the leader while clients submit jobs, reports their pauses, and looks for lost jobs. */
import { onTestFinished } from "vitest";
import { report, until } from "../../e2e/harness/cluster.ts";
import { startSentinelCluster } from "./sentinel-cluster.ts";

export const FAULTS = ["kill -9", "partition"] as const;

/** Jobs that every client must complete before the fault and after it. */
const JOBS_PER_PHASE = 20;
const PHASE_TIMEOUT_MS = 40_000;

export interface Progress {
  /** The job must end up in the list that has the client's name. */
  acknowledged(job: string): void;
  completed(): void;
  failed(reason: string): void;
}

/** Starts submitting jobs, and returns the function that stops it. */
export type Workload = (ports: readonly number[], progress: Progress) => () => void | Promise<void>;

/** Returns the acknowledged jobs that were lost. Throws if a client does not continue. */
export async function lostJobs(
  fault: (typeof FAULTS)[number],
  workloads: Readonly<Record<string, Workload>>,
): Promise<string[]> {
  const sentinels = await startSentinelCluster();
  onTestFinished(() => sentinels.close());
  const { cluster, links, ports } = sentinels;
  const clients = Object.entries(workloads).map(([name, start]) => {
    const client = { name, jobs: [] as string[], timesMs: [] as number[], failure: "" };
    onTestFinished(
      start(ports, {
        acknowledged: (job) => void client.jobs.push(job),
        completed: () => void client.timesMs.push(performance.now()),
        failed: (reason) => void (client.failure = reason),
      }),
    );
    return client;
  });
  const allContinueAfter = (sinceMs: number): Promise<unknown> =>
    Promise.all(
      clients.map((client) =>
        until(
          client.name,
          () => (client.timesMs.at(-JOBS_PER_PHASE) ?? 0) > sinceMs,
          PHASE_TIMEOUT_MS,
        ).catch((cause: unknown) => {
          throw new Error(`${client.name} is stuck; its last error: ${client.failure}`, { cause });
        }),
      ),
    );
  await allContinueAfter(0);
  await sentinels.leadFromFirst();

  const faultMs = performance.now();
  if (fault === "partition") links.isolate(0);
  else await cluster.end(0, "SIGKILL");
  await allContinueAfter(faultMs);

  const lost: string[] = [];
  for (const { name, jobs, timesMs } of clients) {
    const after = timesMs.filter((timeMs) => timeMs > faultMs).slice(0, JOBS_PER_PHASE);
    const pauseMs = Math.max(...after.map((timeMs, at) => timeMs - (after[at - 1] ?? faultMs)));
    // The newest job of a queue may still be running.
    const due = jobs.slice(0, -1);
    const stored = new Set((await cluster.call(1, "LRANGE", name, "0", "-1")) as string[]);
    lost.push(...due.filter((job) => !stored.has(job)).map((job) => `${name} ${job}`));
    report(`${fault}: ${name} paused for ${Math.round(pauseMs)} ms; ${due.length} jobs checked`);
  }
  report(`${fault}: lost jobs: ${lost.join(", ") || "none"}`);
  return lost;
}
