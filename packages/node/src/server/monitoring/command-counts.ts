/** The per-command statistics of INFO. */
import { LatencyHistogram } from "./latency-histogram.ts";
import { RecentWork } from "./queued-work.ts";
import { FAST_COMMANDS } from "./fast-commands.ts";

/** A command that repeats within this time has not stalled the cluster, so its next call is assumed to be similar. */
const ROUTINE_MS = 100;

/** Counts of one command; the hot path adds to the fields directly. */
export class CommandCounts {
  readonly name: string;
  /** Whether only a sample of its calls is timed. */
  readonly isBrief: boolean;
  readonly recentWork: RecentWork = new RecentWork();
  calls = 0;
  timedCalls = 0;
  timedMicroseconds = 0;
  /** Calls rejected before they ran, for example for arity, NOAUTH or unavailable writes. */
  rejectedCalls = 0;
  /** Calls that ran and replied with an error. */
  failedCalls = 0;
  #histogram: LatencyHistogram | null = null;
  #cameAtMs = -Infinity;

  constructor(name: string) {
    this.name = name;
    this.isBrief = FAST_COMMANDS.has(name);
  }

  /** For the fastest commands, this is estimated by timing one call in 64. */
  get microseconds(): number {
    return this.timedCalls === 0 ? 0 : (this.timedMicroseconds / this.timedCalls) * this.calls;
  }

  /** The distribution of the timed calls; null if there were none, or `latency-tracking` is off. */
  get latency(): LatencyHistogram | null {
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
