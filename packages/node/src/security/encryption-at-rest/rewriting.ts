/**
 * Brings every file under the newest node key in the background. Files under an older key get their data key rewrapped.
 * Plaintext files are replaced by a snapshot and then deleted.
 *
 *   new keys, new segment -> scan -> all current? -> settled
 *                             ^          no -> rewrap encrypted files, replace plaintext files -> wait -'
 *
 * Stopping is safe at any point: the keyring keeps every key until a scan finds all files current, and the next startup resumes.
 */
import type { AtRestKeys } from "@ferrite/storage";
import { isCurrent, type DiskFile, type DiskFiles } from "./disk-files.ts";

const PAUSE_MS = 200;
/** The pause after a failure is longer, because a cause such as a full disk needs an operator. */
const FAILURE_PAUSE_MS = 5000;

export interface RewritingEvents {
  /** Called with the result of every scan. */
  onLooked(files: readonly DiskFile[]): void;
  /** Called when every file is current. If it throws, the step counts as failed and is retried. */
  onSettled(): void;
  /** A step failed; it is tried again. */
  onFailed(error: Error): void;
}

export class Rewriting {
  readonly #disk: DiskFiles;
  readonly #keys: () => AtRestKeys;
  readonly #events: RewritingEvents;
  #timer: NodeJS.Timeout | null = null;
  #state: "idle" | "running" | "stopped" = "idle";
  /** True while there are keys that storage has not received, or for which starting a segment failed. */
  #hasNewKeys = false;

  constructor(disk: DiskFiles, keys: () => AtRestKeys, events: RewritingEvents) {
    this.#disk = disk;
    this.#keys = keys;
    this.#events = events;
  }

  /** Starts or continues rewriting until all files use the current key. */
  begin(): void {
    if (this.#state === "stopped") return;
    this.#hasNewKeys = true;
    if (this.#state === "running") return;
    this.#state = "running";
    this.#after(0);
  }

  stop(): void {
    this.#state = "stopped";
    if (this.#timer !== null) clearTimeout(this.#timer);
  }

  #after(pauseMs: number): void {
    this.#timer = setTimeout(() => {
      void this.#step();
    }, pauseMs);
    this.#timer.unref();
  }

  async #step(): Promise<void> {
    try {
      const isDone = await this.#work();
      if (this.#state !== "running") return;
      if (isDone && !this.#hasNewKeys) {
        this.#events.onSettled();
        this.#state = "idle";
      } else {
        this.#after(PAUSE_MS);
      }
    } catch (error) {
      if (this.#state !== "running") return;
      this.#events.onFailed(error as Error);
      this.#after(FAILURE_PAUSE_MS);
    }
  }

  /** Runs one pass and returns whether the work is complete. */
  async #work(): Promise<boolean> {
    const keys = this.#keys();
    if (this.#hasNewKeys) await this.#announce(keys);
    const hadEarlierWork = this.#disk.hasEarlierWork();
    const files = this.#disk.list();
    this.#events.onLooked(files);
    const left = files.filter((file) => !isCurrent(file, keys.current.id));
    const encrypted = left.filter((file) => file.encrypted);
    if (encrypted.length > 0) await this.#disk.rewrap(encrypted, keys);
    const plain = left.filter((file) => !file.encrypted);
    if (plain.length > 0 && this.#state === "running") this.#disk.renew(plain);
    return left.length === 0 && !hadEarlierWork;
  }

  async #announce(keys: AtRestKeys): Promise<void> {
    this.#disk.useKeys(keys);
    this.#hasNewKeys = false;
    try {
      await this.#disk.roll();
    } catch (error) {
      this.#hasNewKeys = true;
      throw error;
    }
  }
}
