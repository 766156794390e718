/** `ferrite backup --every` and `--archive`: goes on until the program is told to stop. */
import { InvalidArgumentError } from "commander";
import { CliError } from "../errors.ts";
import { listenForStop } from "../start/stop-signals.ts";
import { pause as pauseUntil } from "../stop-signal.ts";
import type { World } from "../world.ts";

const UNITS: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };
const INTERVAL_MS_MIN = 1000;
/** Longer ones would not fit into a timer. */
const INTERVAL_MS_MAX = 24 * 86_400_000;
/** After a failure the next try does not wait for a whole interval. */
const RETRY_MS = 60_000;

/** @throws InvalidArgumentError */
export function readInterval(text: string): number {
  const match = /^(\d{1,9})([smhd])$/.exec(text);
  const intervalMs = Number(match?.[1]) * (UNITS[match?.[2] ?? ""] ?? Number.NaN);
  if (intervalMs >= INTERVAL_MS_MIN && intervalMs <= INTERVAL_MS_MAX) return intervalMs;
  throw new InvalidArgumentError("It must be a duration like 30m, 6h or 1d, and at most 24d.");
}

/** Waits so long. True: the program was told to stop. */
export type Pause = (waitMs: number) => Promise<boolean>;

/** Runs until `work` ends, which is told by `pause` when it should. A second signal ends the program at once. */
export async function untilStopped(
  world: World,
  work: (pause: Pause) => Promise<void>,
): Promise<void> {
  const signals = listenForStop(world.process, { ignoreInterrupt: false });
  // No race with `signals.first`: a promise keeps each race that it is in until it settles, and that takes months here.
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

/** One after the other, at an interval from beginning to beginning. What goes wrong is told and tried again. */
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

/** A defect, and arguments that are wrong, end the program: nobody would see that it never gets better. */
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
