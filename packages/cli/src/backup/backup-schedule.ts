/** Scheduling and retries for `ferrite backup --every` and `--archive`, which run until a stop signal. */
import { InvalidArgumentError } from "commander";
import { CliError } from "../errors.ts";
import { listenForStop } from "../start/stop-signals.ts";
import { pause as pauseUntil } from "../stop-signal.ts";
import type { World } from "../world.ts";

const UNITS: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };
const INTERVAL_MS_MIN = 1000;
/** A timer cannot wait much longer (2^31 ms). */
const INTERVAL_MS_MAX = 24 * 86_400_000;
/** The longest delay before a failed backup is retried. */
const RETRY_MS = 60_000;

/** @throws InvalidArgumentError */
export function readInterval(text: string): number {
  const match = /^(\d{1,9})([smhd])$/.exec(text);
  const intervalMs = Number(match?.[1]) * (UNITS[match?.[2] ?? ""] ?? Number.NaN);
  if (intervalMs >= INTERVAL_MS_MIN && intervalMs <= INTERVAL_MS_MAX) return intervalMs;
  throw new InvalidArgumentError("It must be a duration like 30m, 6h or 1d, and at most 24d.");
}

/** Waits for `waitMs`. Returns true if a stop signal has arrived. */
export type Pause = (waitMs: number) => Promise<boolean>;

/** Runs `work`, which learns of a stop signal from `pause`. A second signal exits at once. */
export async function untilStopped(
  world: World,
  work: (pause: Pause) => Promise<void>,
): Promise<void> {
  const signals = listenForStop(world.process, { ignoreInterrupt: false });
  // Avoid `Promise.race` with `signals.first`: a pending promise retains every race that it is in, and this one may be
  // pending for months.
  const stopping = new AbortController();
  void signals.first.then(() => stopping.abort());
  try {
    await work(async (waitMs) => {
      await pauseUntil(Math.max(0, waitMs), stopping.signal);
      return stopping.signal.aborted;
    });
  } finally {
    signals.release();
  }
}

/** Repeats `run` without overlap, with the interval measured from start to start. Failures are reported and retried. */
export async function repeat(
  world: World,
  { intervalMs, pause }: { readonly intervalMs: number; readonly pause: Pause },
  run: () => Promise<unknown>,
): Promise<void> {
  let isStopped = false;
  while (!isStopped) {
    const beganMs = Date.now();
    const isDone = await succeeds(world, run);
    const waitMs = isDone ? intervalMs : Math.min(RETRY_MS, intervalMs);
    isStopped = await pause(beganMs + waitMs - Date.now());
  }
}

/**
 * Reports an operational error and returns false. Bugs and bad arguments are rethrown, because retries would hide them
 * forever.
 */
export async function succeeds(world: World, run: () => Promise<unknown>): Promise<boolean> {
  try {
    await run();
    return true;
  } catch (error) {
    const isExpected =
      error instanceof CliError
        ? error.code !== "badArgument"
        : (error as NodeJS.ErrnoException).syscall !== undefined;
    if (!isExpected) throw error;
    world.complain(`ferrite: ${(error as Error).message}; will retry`);
    return false;
  }
}
