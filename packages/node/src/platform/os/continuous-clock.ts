/**
 * A monotonic clock that includes the time for which the machine was suspended.
 *
 *   awake ──────────────┐ suspended ┌────────────── awake
 *   running clock  1 2 3│           │4 5 6           CLOCK_MONOTONIC, used by timers and performance.now()
 *   time since boot 1 2 3 4 5 6 7 8 9 ...            includes it, but needs a system call and has 10 ms resolution
 *   wall clock                       ↑ jumps ahead on resume
 *
 * A jump of the cheap wall clock triggers a reading of the time since boot, which gives the length of the suspension.
 * If only the wall clock has jumped, it was set, and this clock is unaffected. A jump backwards counts too, because the
 * clock may have been set back during a suspension.
 */
import { uptime } from "node:os";

export interface TimeSources {
  /** Unix ms. */
  wallMs(): number;
  /** Monotonic; stops while the machine is suspended. */
  runningMs(): number;
  /** A multiple of `BOOT_CLOCK_STEP_MS`; includes suspensions. */
  sinceBootMs(): number;
}

/** The resolution of /proc/uptime on Linux. */
export const BOOT_CLOCK_STEP_MS = 10;
/**
 * A larger gain or loss between two readings counts as a jump. The margin covers rounding to whole ms and the time between
 * reading two clocks.
 */
const JUMP_MS = 10;

export const machineTime: TimeSources = {
  wallMs: () => Date.now(),
  runningMs: () => performance.now(),
  sinceBootMs: () => uptime() * 1000,
};

export class ContinuousClock {
  readonly #sources: TimeSources;
  readonly #onSuspended: (suspendedMs: number) => void;
  /** An upper bound of the time since boot minus the running clock, excluding suspensions. */
  readonly #bootAheadMs: number;
  #wallAheadMs: number;
  /** The total since this clock was created. It errs low, by up to two steps of the boot clock. */
  #suspendedMs = 0;

  /** `onSuspended` is called when a suspension is detected. */
  constructor(sources: TimeSources, onSuspended: (suspendedMs: number) => void) {
    this.#sources = sources;
    this.#onSuspended = onSuspended;
    const runningMs = sources.runningMs();
    this.#bootAheadMs = sources.sinceBootMs() + BOOT_CLOCK_STEP_MS - runningMs;
    this.#wallAheadMs = sources.wallMs() - runningMs;
  }

  nowMs(): number {
    return this.#sources.wallMs();
  }

  /** Milliseconds since an arbitrary moment, including the suspensions that `checkedMs` has detected. Never decreases. */
  monotonicMs(): number {
    return this.#sources.runningMs() + this.#suspendedMs;
  }

  /** Like `monotonicMs`, but checks for a suspension first. */
  checkedMs(): number {
    const runningMs = this.#sources.runningMs();
    const wallAheadMs = this.#sources.wallMs() - runningMs;
    if (Math.abs(wallAheadMs - this.#wallAheadMs) > JUMP_MS) this.#lookAtBootClock();
    this.#wallAheadMs = wallAheadMs;
    return runningMs + this.#suspendedMs;
  }

  #lookAtBootClock(): void {
    // In this order: a pause between the two readings must not look like a suspension.
    const sinceBootMs = this.#sources.sinceBootMs();
    const suspendedMs = sinceBootMs - this.#sources.runningMs() - this.#bootAheadMs;
    const newMs = suspendedMs - this.#suspendedMs;
    if (newMs <= 0) return;
    this.#suspendedMs = suspendedMs;
    this.#onSuspended(newMs);
  }
}
