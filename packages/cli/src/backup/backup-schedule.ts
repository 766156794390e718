/** Scheduling and retries for `ferrite backup --every` and `--archive`, which run until a stop signal. */
import { InvalidArgumentError } from "commander";
import { CliError } from "../errors.ts";
import { listenForStop, pause as pauseUntil } from "../stop-signal.ts";
import type { World } from "../world.ts";
import { durationMs } from "../connection/connection-options.ts";

/**
 * The delay after a backup that failed or whose index was too low. It doubles, because each attempt costs a node a
 * snapshot.
 */
const BACKOFF_MS = { min: 2000, max: 60_000 };

export interface BackupPlan {
  /** Null: take a backup only when the archived log needs one. */
  readonly everyMs: number | null;
  /** Resolves with the file of each Raft group. */
  take(): Promise<readonly { readonly clusterId: string; readonly index: number }[]>;
}

/**
 * Takes the backups of an archive while the log is still being read, because a node may discard log entries before a
 * large backup is stored.
 */
export class ArchiveBackups {
  readonly #world: World;
  readonly #plan: BackupPlan;
  /** Unix ms. */
  #dueAtMs: number;
  #retryAtMs = 0;
  #retryMs = BACKOFF_MS.min;
  /** By cluster ID, the index after which a group's log has no base backup. */
  readonly #lackingAt = new Map<string, number>();
  /** Stays set after a fatal error, so that `finish` rethrows it. */
  #running: Promise<void> | null = null;
  #hasEnded = false;
  #hasTaken = false;

  constructor(world: World, plan: BackupPlan) {
    this.#world = world;
    this.#plan = plan;
    this.#dueAtMs = plan.everyMs === null ? Infinity : Date.now();
  }

  /** True if this run has taken no backup and has no schedule, so a restore would start from an older backup. */
  get reliesOnOlder(): boolean {
    return this.#plan.everyMs === null && !this.#hasTaken;
  }

  /** False while the entries that are being archived cannot be restored for lack of a backup. */
  hasBase(clusterId: string): boolean {
    return !this.#lackingAt.has(clusterId);
  }

  /** Requests a backup at this index or later. Null withdraws the request. */
  need(clusterId: string, index: number | null): void {
    if (index === null) this.#lackingAt.delete(clusterId);
    else this.#lackingAt.set(clusterId, index);
  }

  /** Starts a backup in the background if one is due. @throws the fatal error of the previous backup (see `succeeds`) */
  async look(): Promise<void> {
    if (this.#hasEnded) await this.finish();
    const nowMs = Date.now();
    const isDue = this.#lackingAt.size > 0 || nowMs >= this.#dueAtMs;
    if (this.#running !== null || !isDue || nowMs < this.#retryAtMs) return;
    this.#running = this.#take().finally(() => (this.#hasEnded = true));
    // The next call of `look` or `finish` rethrows the error.
    this.#running.catch(() => undefined);
  }

  /** Waits for the running backup. @throws its fatal error */
  async finish(): Promise<void> {
    const running = this.#running;
    await running;
    // Each shard's archiver calls this, and another may have started the next backup meanwhile.
    if (this.#running !== running) return;
    this.#running = null;
    this.#hasEnded = false;
  }

  async #take(): Promise<void> {
    const isTaken = await succeeds(this.#world, async () => {
      const asked = [...this.#lackingAt.keys()];
      const files = await this.#plan.take();
      for (const [clusterId, needed] of this.#lackingAt) {
        const file = files.find((each) => each.clusterId === clusterId);
        // A group without a file has left the cluster, unless it is newer than this backup.
        if (file === undefined ? asked.includes(clusterId) : file.index >= needed)
          this.#lackingAt.delete(clusterId);
      }
      this.#dueAtMs = Date.now() + (this.#plan.everyMs ?? Infinity);
    });
    this.#hasTaken ||= isTaken;
    const isEnough = isTaken && this.#lackingAt.size === 0;
    this.#retryAtMs = isEnough ? 0 : Date.now() + this.#retryMs;
    this.#retryMs = isEnough ? BACKOFF_MS.min : Math.min(2 * this.#retryMs, BACKOFF_MS.max);
  }
}

const INTERVAL_MS_MIN = 1000;
/** A timer cannot wait much longer (2^31 ms). */
const INTERVAL_MS_MAX = 24 * 86_400_000;
/** The longest delay before a failed backup is retried. */
const RETRY_MS = 60_000;

/** @throws InvalidArgumentError */
export function readInterval(text: string): number {
  const intervalMs = durationMs(text) ?? 0;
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
  using signals = listenForStop(world.process, { ignoreInterrupt: false });
  // Avoid `Promise.race` with `signals.first`: a pending promise retains every race that it is in, and this one may be
  // pending for months.

  await work(async (waitMs) => {
    await pauseUntil(Math.max(0, waitMs), signals.stop);
    return signals.stop.aborted;
  });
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
