/** The backups of an archive. They are taken while the log is read on: a node forgets that sooner than a large backup is stored. */
import type { World } from "../world.ts";
import { succeeds } from "./backup-schedule.ts";

/** After one that failed or was too early; it doubles, as each try costs a node a snapshot. */
const RETRY_MS = { min: 2000, max: 60_000 };

export interface BackupPlan {
  /** Null: only where the log needs one. */
  readonly everyMs: number | null;
  take(): Promise<{ readonly index: number }>;
}

export class ArchiveBackups {
  readonly #world: World;
  readonly #plan: BackupPlan;
  /** By `Date.now`. */
  #dueAtMs: number;
  #retryAtMs = 0;
  #retryMs = RETRY_MS.min;
  /** The log behind this index has no backup to stand on. */
  #lackingAt: number | null = null;
  /** Stays when it has failed by what ends the program. */
  #running: Promise<void> | null = null;
  #hasEnded = false;
  #hasTaken = false;

  constructor(world: World, plan: BackupPlan) {
    this.#world = world;
    this.#plan = plan;
    this.#dueAtMs = plan.everyMs === null ? Infinity : Date.now();
  }

  /** Has this run taken none, and will it take none unless one is needed? */
  get reliesOnOlder(): boolean {
    return this.#plan.everyMs === null && !this.#hasTaken;
  }

  /** One is needed of this index or a later one; null: none is. */
  need(index: number | null): void {
    this.#lackingAt = index;
  }

  /** Begins one if it is due, and does not wait for it. @throws what `succeeds` has thrown of the last */
  async look(): Promise<void> {
    if (this.#hasEnded) await this.finish();
    const nowMs = Date.now();
    const isDue = this.#lackingAt !== null || nowMs >= this.#dueAtMs;
    if (this.#running !== null || !isDue || nowMs < this.#retryAtMs) return;
    this.#running = this.#take().finally(() => (this.#hasEnded = true));
    // It is told to who looks next.
    this.#running.catch(() => undefined);
  }

  /** Waits for the one that is being taken. @throws like `look` */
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
