/** The CPU time and wake-ups of a process so far, from Linux's proc(5). */
import { readdirSync, readFileSync } from "node:fs";

export interface ProcessCost {
  readonly processorMs: number;
  /** The number of wake-ups, counted as voluntary context switches. */
  readonly wakes: number;
}

/** Sums over the live threads. */
export function costOf(processId: number): ProcessCost {
  let processorMs = 0;
  let wakes = 0;
  for (const thread of readdirSync(`/proc/${processId}/task`)) {
    const directory = `/proc/${processId}/task/${thread}`;
    const [nanoseconds] = readFileSync(`${directory}/schedstat`, "utf8").split(" ");
    processorMs += Number(nanoseconds) / 1e6;
    const status = readFileSync(`${directory}/status`, "utf8");
    wakes += Number(/^voluntary_ctxt_switches:\s+(\d+)$/m.exec(status)?.[1]);
  }
  return { processorMs, wakes };
}
