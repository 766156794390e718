/**
 * Simulates a machine suspension for one node: the wall clock and the time since boot jump, but the monotonic clock
 * does not. It uses libfaketime, and a file mounted over /proc/uptime.
 */
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { uptime } from "node:os";
import { ShiftedClock } from "../../chaos/shifted-clock.ts";

/** Runs in a private mount namespace, which ends with the process. */
const COVER_UPTIME = 'mount --bind "$0" /proc/uptime && exec "$@"';

export class SleepingMachine {
  /** The wrapper command for the node's program. */
  readonly launcher: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly #wallClock: ShiftedClock;
  readonly #uptimeFile: string;
  readonly #startedAtSeconds = uptime();
  #aheadSeconds = 0;

  /** Returns null without mount permission or libfaketime. `stem` is the path prefix of its two files. */
  static create(stem: string): SleepingMachine | null {
    const library = ShiftedClock.library();
    const mayMount = spawnSync("unshare", ["--mount", "true"]).status === 0;
    return library === null || !mayMount ? null : new SleepingMachine(library, stem);
  }

  private constructor(library: string, stem: string) {
    this.#wallClock = new ShiftedClock(library, `${stem}.wall-clock`);
    this.#uptimeFile = `${stem}.uptime`;
    this.environment = this.#wallClock.environment;
    this.launcher = ["unshare", "--mount", "sh", "-c", COVER_UPTIME, this.#uptimeFile];
    this.#writeUptime(0);
  }

  /** Advances both clocks. The node notices within a second. */
  suspend(seconds: number): void {
    this.#writeUptime(seconds);
    this.setWallClock(seconds);
  }

  /** Steps only the wall clock. */
  setWallClock(aheadSeconds: number): void {
    this.#aheadSeconds += aheadSeconds;
    this.#wallClock.set(this.#aheadSeconds);
  }

  #writeUptime(aheadSeconds: number): void {
    writeFileSync(this.#uptimeFile, `${(this.#startedAtSeconds + aheadSeconds).toFixed(2)} 0.00\n`);
  }
}
