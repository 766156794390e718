/**
 * Takes the backups of an archive while the log is still being read, because a node may discard log entries before a
 * large backup is stored.
 */
import type { World } from "../world.ts";
import { succeeds } from "./backup-schedule.ts";

/**
 * The delay after a backup that failed or whose index was too low. It doubles, because each attempt costs a node a
 * snapshot.
 */
const RETRY_MS = { min: 2000, max: 60_000 };

export interface BackupPlan {
  /** Null: take a backup only when the archived log needs one. */
  readonly everyMs: number | null;
  take(): Promise<{ readonly index: number }>;
}

export class ArchiveBackups {
  readonly #world: World;
  readonly #plan: BackupPlan;
  /** Unix ms. */
  #dueAtMs: number;
  #retryAtMs = 0;
  #retryMs = RETRY_MS.min;
  /** The log after this index has no base backup. */
  #lackingAt: number | null = null;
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
  get hasBase(): boolean {
    return this.#lackingAt === null;
  }

  /** Requests a backup at this index or later. Null withdraws the request. */
  need(index: number | null): void {
    this.#lackingAt = index;
  }

  /** Starts a backup in the background if one is due. @throws the fatal error of the previous backup (see `succeeds`) */
  async look(): Promise<void> {
    if (this.#hasEnded) await this.finish();
    const nowMs = Date.now();
    const isDue = this.#lackingAt !== null || nowMs >= this.#dueAtMs;
    if (this.#running !== null || !isDue || nowMs < this.#retryAtMs) return;
    this.#running = this.#take().finally(() => (this.#hasEnded = true));
    // The next call of `look` or `finish` rethrows the error.
    this.#running.catch(() => undefined);
  }

  /** Waits for the running backup. @throws its fatal error */
  async finish(): Promise<void> {
    await this.#running;
    this.#running = null;
    this.#hasEnded = false;
  }

  async #take(): Promise<void> {
    const isTaken = await succeeds(this.#world, async () => {
      const { index } = await this.#plan.take();
      if (this.#lackingAt !== null && index >= this.#lackingAt) this.#lackingAt = null;
      this.#dueAtMs = Date.now() + (this.#plan.everyMs ?? Infinity);
    });
    this.#hasTaken ||= isTaken;
    const isEnough = isTaken && this.#lackingAt === null;
    this.#retryAtMs = isEnough ? 0 : Date.now() + this.#retryMs;
    this.#retryMs = isEnough ? RETRY_MS.min : Math.min(2 * this.#retryMs, RETRY_MS.max);
  }
}
