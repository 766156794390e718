/**
 * A monotonic clock that goes on while the machine sleeps.
 *
 *   awake ──────────────┐ suspended ┌────────────── awake
 *   running clock  1 2 3│           │4 5 6           CLOCK_MONOTONIC: all that timers and performance.now() know
 *   time since boot 1 2 3 4 5 6 7 8 9 ...            counts it, but costs a system call and tells hundredths of a second
 *   wall clock                       ↑ jumps ahead in the same moment
 *
 * So the wall clock, which is cheap, says when to look at the time since boot, and that says how long it was. When only
 * the wall clock has jumped, somebody has set it, and this clock goes on as before.
 */
import { uptime } from "node:os";

export interface TimeSources {
  /** Unix ms. */
  wallMs(): number;
  /** Monotonic; stands still while the machine is suspended. */
  runningMs(): number;
  /** Whole steps of `BOOT_CLOCK_STEP_MS`; goes on while the machine is suspended. */
  sinceBootMs(): number;
}

/** What Linux tells in /proc/uptime is cut to hundredths of a second. */
export const BOOT_CLOCK_STEP_MS = 10;
/** The wall clock has jumped when it gained more between two looks: it is told in whole ms, and reading two clocks takes time. */
const JUMP_MS = 10;

export const machineTime: TimeSources = {
  wallMs: () => Date.now(),
  runningMs: () => performance.now(),
  sinceBootMs: () => uptime() * 1000,
};

export class ContinuousClock {
  readonly #sources: TimeSources;
  readonly #onSuspended: (suspendedMs: number) => void;
  /** By what the time since boot is at most ahead of the running clock, sleep apart. */
  readonly #bootAheadMs: number;
  #wallAheadMs: number;
  /** All suspensions since this clock was made. Rather too little than too much, by two steps of the clock since boot. */
  #suspendedMs = 0;

  /** `onSuspended` hears of each suspension when it is found. */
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

  /** Ms since some fixed moment, with every suspension that `checkedMs` has found. Never runs back. */
  monotonicMs(): number {
    return this.#sources.runningMs() + this.#suspendedMs;
  }

  /** The same, after a look whether the machine was suspended. */
  checkedMs(): number {
    const runningMs = this.#sources.runningMs();
    const wallAheadMs = this.#sources.wallMs() - runningMs;
    if (wallAheadMs - this.#wallAheadMs > JUMP_MS) this.#lookAtBootClock();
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
