/**
 * Re-encrypts a simulated node's files with its newest key, in the same order as production (rewriting.ts and
 * node-disk.ts in packages/node/src/security/encryption-at-rest). Each promise or thread wait of production is an event
 * here, so that a crash can occur at any of them.
 *
 *   new keys, new segment -> scan -> all current? -> settled
 *                             ^          no -> rewrap encrypted files; replace plaintext files -> wait -'
 */
import {
  atRestInventory,
  rewrapFile,
  type SnapshotFiles,
  type AtRestFile,
  type AtRestKeys,
  type ColdFiles,
  type ColdSegment,
  type FileSystem,
  type KeyedLogWriter,
  type RandomBytes,
} from "@ferrite/storage";
import { isCurrent, type Replica } from "@ferrite/node/simulation";
import type { Scheduler } from "../scheduler.ts";
import { segmentPath } from "../tiering/segment-paths.ts";

export interface RewritingParts {
  readonly disk: FileSystem;
  readonly directory: string;
  readonly log: KeyedLogWriter;
  readonly snapshots: SnapshotFiles;
  readonly cold: ColdFiles;
  readonly replica: Replica;
  readonly randomBytes: RandomBytes;
  /** Schedules work in this process only. */
  readonly schedule: Pick<Scheduler, "after">;
  readonly keys: () => AtRestKeys;
  /** Called before a file's key is rewrapped. */
  readonly onRewrap: () => void;
  /** Called when every file uses the current key. If it throws a disk error, it is called again later. */
  readonly onSettled: () => void;
  /** Called for an error that is not a disk fault. Re-encryption does not continue. */
  readonly onFailed: (error: Error) => void;
  readonly isDiskFault: (error: unknown) => boolean;
}

const PAUSE_MS = 200;
const FAILURE_PAUSE_MS = 5000;
/** Delay between rewrapping two files. */
const FILE_MS = 1;
const PIECE_BYTES = 4096;

export class SimRewriting {
  readonly #parts: RewritingParts;
  #state: "idle" | "running" | "stopped" = "idle";
  #hasNewKeys = false;
  /** The index of the last entry that may be in a log segment from before the last switch to a new segment. */
  #rolledAt = 0;
  /** Index of the snapshot up to which compaction was last requested. */
  #compactedAt = 0;
  #isCopying = false;

  constructor(parts: RewritingParts) {
    this.#parts = parts;
  }

  /** Starts re-encryption, which continues until all files use the current key. */
  begin(): void {
    if (this.#state === "stopped") return;
    this.#hasNewKeys = true;
    if (this.#state === "running") return;
    this.#state = "running";
    this.#after(0, () => this.#step());
  }

  stop(): void {
    this.#state = "stopped";
  }

  #after(delayMs: number, run: () => void): void {
    this.#parts.schedule.after(delayMs, () => this.#guarded(run));
  }

  #guarded(run: () => void): void {
    if (this.#state !== "running") return;
    try {
      run();
    } catch (error) {
      this.#stepFailed(error as Error);
    }
  }

  #stepFailed(error: Error): void {
    if (this.#parts.isDiskFault(error)) this.#after(FAILURE_PAUSE_MS, () => this.#step());
    else this.#parts.onFailed(error);
  }

  #step(): void {
    // A pass keeps the keys that it began with, because the stores cannot open a file under a later one.
    const keys = this.#parts.keys();
    if (!this.#hasNewKeys) {
      this.#scan(keys);
      return;
    }
    const { log, snapshots, cold, replica } = this.#parts;
    log.useKeys(keys);
    snapshots.useKeys(keys);
    cold.useKeys(keys);
    this.#hasNewKeys = false;
    log.roll(() => {
      this.#guarded(() => {
        this.#rolledAt = replica.core.lastIndex();
        this.#scan(keys);
      });
    });
  }

  #scan(keys: AtRestKeys): void {
    const { snapshots, cold } = this.#parts;
    const hadEarlierWork = snapshots.hasEarlier() || cold.hasEarlierChanges();
    const segments = new Map(cold.list().map((segment) => [segmentPath(segment), segment]));
    const { files } = atRestInventory(this.#parts.disk, {
      logDirectory: `${this.#parts.directory}/log`,
      snapshotDirectory: this.#snapshotDirectory,
      // `ColdFiles.inventory` reads the same headers, but through promises.
      sealedFiles: [...segments.keys()],
    });
    const left = files.filter((file) => !isCurrent(file, keys.current.id));
    const encrypted = left.filter((file) => file.encrypted);
    this.#rewrap(encrypted, keys, () => {
      const plain = left.filter((file) => !file.encrypted);
      const renewed = plain.filter(({ path }) => !segments.has(path));
      if (renewed.length > 0) this.#renew(renewed);
      this.#encryptCold(
        plain.flatMap(({ path }) => segments.get(path) ?? []),
        null,
        () => this.#scanned(left.length === 0 && !hadEarlierWork),
      );
    });
  }

  /** A failure counts only after the other files have been tried. */
  #encryptCold(plain: readonly ColdSegment[], failure: Error | null, onDone: () => void): void {
    const [segment, ...rest] = plain;
    if (segment === undefined) return failure === null ? onDone() : this.#stepFailed(failure);
    this.#parts.cold.rewrite(segment, (error) =>
      this.#guarded(() => this.#encryptCold(rest, failure ?? error, onDone)),
    );
  }

  #scanned(isDone: boolean): void {
    if (!isDone || this.#hasNewKeys) {
      this.#after(PAUSE_MS, () => this.#step());
      return;
    }
    this.#parts.onSettled();
    this.#state = "idle";
  }

  #rewrap(files: readonly AtRestFile[], keys: AtRestKeys, onDone: () => void): void {
    const [file, ...rest] = files;
    if (file === undefined) {
      onDone();
      return;
    }
    this.#after(FILE_MS, () => {
      this.#parts.onRewrap();
      rewrapFile(this.#parts.disk, file.path, keys, this.#parts.randomBytes);
      this.#rewrap(rest, keys, onDone);
    });
  }

  /** Replaces plaintext files by taking a snapshot that covers them and then compacting. */
  #renew(plain: readonly AtRestFile[]): void {
    const { snapshots, log, replica } = this.#parts;
    const latest = snapshots.latest();
    const { machine } = replica;
    if (latest === null || latest.index < this.#rolledAt) {
      if (machine.appliedIndex >= this.#rolledAt) replica.snapshots.takeNow();
      return;
    }
    const isSnapshot = ({ path }: AtRestFile): boolean => path.startsWith(this.#snapshotDirectory);
    if (this.#compactedAt === latest.index && !plain.every(isSnapshot)) {
      // A plaintext segment may hold overwritten entries whose indexes exceed the last index at the switch to a new segment.
      if (machine.appliedIndex > latest.index) replica.snapshots.takeNow();
    }
    log.compact(latest.index);
    this.#compactedAt = latest.index;
    snapshots.prune(1);
    if (plain.some(isSnapshot) && !this.#isCopying) this.#copyLatest();
  }

  get #snapshotDirectory(): string {
    return `${this.#parts.directory}/snapshots`;
  }

  /** Rewrites the newest snapshot in encrypted form, for when no later entry exists to take a new one. */
  #copyLatest(): void {
    const { snapshots } = this.#parts;
    const meta = snapshots.latest()!;
    const sink = snapshots.create(meta);
    this.#isCopying = true;
    const end = (error: Error | null): void => {
      this.#isCopying = false;
      const isReplaced = snapshots.latest()?.index !== meta.index;
      if (error !== null && !isReplaced && !this.#parts.isDiskFault(error))
        this.#parts.onFailed(error);
    };
    const giveUp = (error: Error): void => {
      sink.abort();
      end(error);
    };
    const copyFrom = (offsetBytes: number): void => {
      snapshots.read(meta, { offsetBytes, lengthBytes: PIECE_BYTES }, (readError, bytes) => {
        if (readError !== null) {
          giveUp(readError);
          return;
        }
        if (bytes.length === 0) {
          sink.commit(end);
          return;
        }
        sink.write(bytes, (writeError) => {
          if (writeError === null) copyFrom(offsetBytes + bytes.length);
          else giveUp(writeError);
        });
      });
    };
    copyFrom(0);
  }
}
