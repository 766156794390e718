/** The per-command statistics of INFO. */
import type { CommandStatistic } from "../../commands/server-view.ts";
import type { LatencyDistribution } from "../../../engine/commands/views/monitoring-view.ts";
import { RecentWork } from "../queued-work.ts";
import { FAST_COMMANDS } from "./fast-commands.ts";
import { LatencyHistogram } from "./latency-histogram.ts";

/** A command that repeats within this time has not stalled the cluster, so its next call is assumed to be similar. */
const ROUTINE_MS = 100;

/** Counts of one command; the hot path adds to the fields directly. */
export class CommandCounts implements CommandStatistic {
  readonly name: string;
  /** Whether only a sample of its calls is timed. */
  readonly isBrief: boolean;
  readonly recentWork: RecentWork = new RecentWork();
  calls = 0;
  timedCalls = 0;
  timedMicroseconds = 0;
  rejectedCalls = 0;
  failedCalls = 0;
  #histogram: LatencyHistogram | null = null;
  #cameAtMs = -Infinity;

  constructor(name: string) {
    this.name = name;
    this.isBrief = FAST_COMMANDS.has(name);
  }

  get microseconds(): number {
    return this.timedCalls === 0 ? 0 : (this.timedMicroseconds / this.timedCalls) * this.calls;
  }

  get latency(): LatencyDistribution | null {
    return this.#histogram;
  }

  /** Records the arrival of a potentially slow call, and returns whether the command is frequent. */
  cameAt(nowMs: number): boolean {
    const isRoutine = nowMs - this.#cameAtMs < ROUTINE_MS;
    this.#cameAtMs = nowMs;
    return isRoutine;
  }

  /** With `isTracked` (latency-tracking), the call is also added to the histogram. */
  addTimed(milliseconds: number, isTracked: boolean): void {
    this.timedCalls++;
    this.timedMicroseconds += milliseconds * 1000;
    if (isTracked) (this.#histogram ??= new LatencyHistogram()).add(milliseconds);
  }
}
