/**
 * Brings every file under the newest node key in the background. Files under an older key get their data key rewrapped.
 * Plaintext files are replaced by a snapshot and then deleted, except those of cold values, which are copied.
 *
 *   new keys, new segment -> scan -> all current? -> settled
 *                             ^          no -> rewrap encrypted files, replace plaintext files -> wait -'
 *
 * Stopping is safe at any point: the keyring keeps every key until a scan finds all files current, and the next startup resumes.
 */
import { shortageOf, type AtRestFile, type AtRestKeys, type ColdFile } from "@ferrite/storage";
import type { AtRestStatus, FileCount } from "./at-rest-view.ts";

// The storage operations needed to bring all files under the current node key. node-disk.ts implements them.

/** A file that holds users' data. */
export type DiskFile = Omit<AtRestFile, "kind">;

export interface DiskFiles {
  /** Files that are started after this call use the newest key. */
  useKeys(keys: AtRestKeys): void;
  /** Resolves once the log has started a new segment. */
  roll(): Promise<void>;
  /** Lists all files except those of cold values, including those being written. Throws file system errors. */
  list(): readonly DiskFile[];
  /** Lists the files of cold values, which are too many for a blocking scan. Rejects with file system errors. */
  listCold(): Promise<readonly ColdFile[]>;
  /** Whether a write that began before the last `useKeys` is still in progress. Its file may not be listed yet. */
  hasEarlierWork(): boolean;
  /** Rewraps the data keys of encrypted files without changing their contents. Rejects with the first failure. */
  rewrap(files: readonly DiskFile[], keys: AtRestKeys): Promise<void>;
  /**
   * Starts replacing plaintext files by taking a snapshot and then deleting the older log segments and snapshots.
   * It does not wait for completion; the caller repeats it until no plaintext file remains.
   */
  renew(plain: readonly DiskFile[]): void;
  /** Replaces a file of cold values with a copy under the current key, unless it has been removed. A failure starts its repair. */
  encryptCold(file: ColdFile): Promise<void>;
}

/** Whether a file opens with the current node key, and with no other. */
export function isCurrent(file: DiskFile, currentKeyId: number): boolean {
  return file.encrypted && file.nodeKeyIds.length === 1 && file.nodeKeyIds[0] === currentKeyId;
}

export function countFiles(
  files: readonly DiskFile[],
  currentKeyId: number,
): Pick<AtRestStatus, "encrypted" | "outdated" | "plain"> {
  const count = (matches: (file: DiskFile) => boolean): FileCount => {
    const found = files.filter(matches);
    return { files: found.length, bytes: found.reduce((sum, file) => sum + file.sizeBytes, 0) };
  };
  return {
    encrypted: count((file) => isCurrent(file, currentKeyId)),
    outdated: count((file) => file.encrypted && !isCurrent(file, currentKeyId)),
    plain: count((file) => !file.encrypted),
  };
}

const PAUSE_MS = 200;
/** The pause after a failure is longer, because a cause such as a full disk needs an operator. */
const FAILURE_PAUSE_MS = 5000;
/** The files of cold values that are encrypted between two scans, so that the status shows progress and the log is not kept waiting. */
export const COLD_FILES_PER_PASS_MAX = 64;

export interface RewritingEvents {
  /** Called with the result of every scan. */
  onLooked(files: readonly DiskFile[], cold: readonly DiskFile[]): void;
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
    this.#timer = setTimeout(() => void this.#step(), pauseMs).unref();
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
    const cold = await this.#disk.listCold();
    const files = this.#disk.list();
    this.#events.onLooked(files, cold);
    const left = [...files, ...cold].filter((file) => !isCurrent(file, keys.current.id));
    const encrypted = left.filter((file) => file.encrypted);
    if (encrypted.length > 0) await this.#rewrap(encrypted, keys);
    const plain = files.filter((file) => !file.encrypted);
    if (plain.length > 0 && this.#state === "running") this.#disk.renew(plain);
    await this.#encryptCold(cold.filter((file) => !file.encrypted));
    return left.length === 0 && !hadEarlierWork;
  }

  async #rewrap(files: readonly DiskFile[], keys: AtRestKeys): Promise<void> {
    try {
      await this.#disk.rewrap(files, keys);
    } catch (error) {
      // A file of cold values may have a corrupt key slot. The attempt to copy it starts its repair.
      const cold = await this.#disk.listCold();
      await this.#encryptCold(cold.filter((file) => !isCurrent(file, keys.current.id)));
      throw error;
    }
  }

  /** Rejects with the first failure, but only after trying the other files, so that a corrupt one does not keep them in plaintext. */
  async #encryptCold(files: readonly ColdFile[]): Promise<void> {
    let failure: Error | null = null;
    let count = 0;
    for (const file of files) {
      if (count === COLD_FILES_PER_PASS_MAX || this.#state !== "running") break;
      try {
        await this.#disk.encryptCold(file);
        count += 1;
      } catch (error) {
        if (shortageOf(error) !== null) throw error;
        failure ??= error as Error;
      }
    }
    if (failure !== null) throw failure;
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
