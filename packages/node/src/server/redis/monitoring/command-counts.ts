/** What INFO says of one command. */
import type { CommandStatistic } from "../../../engine/commands/views/server-view.ts";
import type { LatencyDistribution } from "../../../engine/commands/views/watching-view.ts";
import { RecentWork } from "../queued-work.ts";
import { BRIEF_COMMANDS } from "./brief-commands.ts";
import { LatencyHistogram } from "./latency-histogram.ts";

/** A command that has come again within this time has not held the cluster up, and is taken to do the same as before. */
const ROUTINE_MS = 100;

/** Counts of one command; the hot path adds to the fields directly. */
export class CommandCounts implements CommandStatistic {
  readonly name: string;
  /** Most of its calls are not timed. */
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
    this.isBrief = BRIEF_COMMANDS.has(name);
  }

  get microseconds(): number {
    return this.timedCalls === 0 ? 0 : (this.timedMicroseconds / this.timedCalls) * this.calls;
  }

  get latency(): LatencyDistribution | null {
    return this.#histogram;
  }

  /** A call has come that may take long. True when it is routine. */
  cameAt(nowMs: number): boolean {
    const isRoutine = nowMs - this.#cameAtMs < ROUTINE_MS;
    this.#cameAtMs = nowMs;
    return isRoutine;
  }

  /** `isTracked`: also for `latency` (latency-tracking). */
  addTimed(milliseconds: number, isTracked: boolean): void {
    this.timedCalls++;
    this.timedMicroseconds += milliseconds * 1000;
    if (isTracked) (this.#histogram ??= new LatencyHistogram()).add(milliseconds);
  }
}
