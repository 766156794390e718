/** The CPU time and memory that a load costs a peer's processes. */
import { readFileSync } from "node:fs";
import { threadTimes } from "../budget/thread-times.ts";
import type { LoadJob, LoadResult } from "../load/job.ts";
import { runLoad } from "../load/run-load.ts";
import { infoField, type Peer } from "../peers/peer.ts";

export interface Cost {
  readonly load: LoadResult;
  /** The CPU time per request, summed over all its processes. */
  readonly requestUs: number;
  /** The peak resident memory of the process that received the load. */
  readonly residentBytes: number;
}

const SAMPLE_MS = 100;

export async function costOf(peer: Peer, job: Omit<LoadJob, "ports">): Promise<Cost> {
  const processes = await Promise.all(
    (peer.allPorts ?? peer.ports).map(async (port) =>
      Number(await infoField(port, "server", "process_id")),
    ),
  );
  const samples: { readonly atMs: number; readonly timeUs: number; readonly bytes: number }[] = [];
  const sample = (): void => {
    const times = processes.flatMap((id) => [...threadTimes(id).values()]);
    const timeUs = times.reduce((sum, one) => sum + one, 0);
    samples.push({ atMs: Date.now(), timeUs, bytes: residentBytesOf(processes[0]) });
  };
  sample();
  const timer = setInterval(sample, SAMPLE_MS);
  const load = await runLoad({ ...job, ports: [peer.ports[0]] }).finally(() =>
    clearInterval(timer),
  );
  const first = samples.findLast(({ atMs }) => atMs <= load.startedAtMs) ?? samples[0];
  const last = samples.findLast(({ atMs }) => atMs <= load.startedAtMs + load.measuredMs) ?? first;
  const requests = (load.operationsPerSecond * (last.atMs - first.atMs)) / 1000;
  const residentBytes = Math.max(...samples.map(({ bytes }) => bytes));
  return { load, requestUs: (last.timeUs - first.timeUs) / requests, residentBytes };
}

function residentBytesOf(processId: number): number {
  const status = readFileSync(`/proc/${processId}/status`, "utf8");
  return Number(/^VmRSS:\s+(\d+) kB$/m.exec(status)?.[1]) * 1024;
}
