/** Implements DiskFiles for the log, snapshots, cold values and other encrypted ("sealed") files of a running node. */
import {
  atRestInventory,
  type AtRestPaths,
  type KeyedLogWriter,
  type SnapshotFiles,
  type AtRestKeys,
  type ColdFile,
  type ColdFiles,
  type ColdSegment,
  type FileSystem,
  type SnapshotStore,
} from "@ferrite/storage";
import type { DiskFile, DiskFiles } from "./rewriting.ts";
import type { RewrapWork } from "./rewrap-worker.ts";
import { replyOf, startWorker } from "../../platform/os/worker-thread.ts";
import { promisify } from "node:util";
import type { SnapshotMeta } from "@ferrite/raft";

/*
 * Replaces a plaintext snapshot with an encrypted copy. The body is identical, so a transfer to a follower can continue from the copy.
 */

/** Four blocks of the file. */
const PIECE_BYTES = 1024 * 1024;

/** @throws the disk error, leaving the snapshot unchanged */
export async function copySnapshot(store: SnapshotStore, meta: SnapshotMeta): Promise<void> {
  const sink = store.create(meta);
  const read = promisify(store.read.bind(store));
  const write = promisify(sink.write.bind(sink));
  try {
    for (let offsetBytes = 0; ; offsetBytes += PIECE_BYTES) {
      const piece = await read(meta, { offsetBytes, lengthBytes: PIECE_BYTES });
      if (piece.length > 0) await write(piece);
      if (piece.length < PIECE_BYTES) break;
    }
  } catch (error) {
    sink.abort();
    throw error;
  }
  await promisify(sink.commit.bind(sink))();
}

export interface NodeDiskParts {
  readonly fileSystem: FileSystem;
  readonly dataDirectory: string;
  /** Files that this node seals: the ACL file and `applied-config.json`. */
  readonly sealedFiles: readonly string[];
  readonly log: Pick<KeyedLogWriter, "useKeys" | "roll" | "compact">;
  readonly snapshots: SnapshotFiles;
  readonly cold: ColdFiles;
  /** Verifies a segment in the background, and fetches it from a peer if its file is corrupt. */
  readonly verifyCold: (segment: ColdSegment) => void;
  readonly state: {
    /** The last entry of the log. */
    lastIndex(): number;
    appliedIndex(): number;
    /** Starts a snapshot unless one is in progress. */
    takeSnapshot(): void;
  };
  /** Called when copying a snapshot fails. The copy is retried. */
  readonly onFailed: (error: Error) => void;
}

export class NodeDisk implements DiskFiles {
  readonly #parts: NodeDiskParts;
  /** The last entry that may be in a segment from before the last roll. */
  #rolledAt = 0;
  /** The snapshot index of the last log compaction request. */
  #compactedAt = 0;
  #isCopying = false;

  constructor(parts: NodeDiskParts) {
    this.#parts = parts;
  }

  useKeys(keys: AtRestKeys): void {
    this.#parts.log.useKeys(keys);
    this.#parts.snapshots.useKeys(keys);
    this.#parts.cold.useKeys(keys);
  }

  async roll(): Promise<void> {
    await new Promise<void>((resolve) => this.#parts.log.roll(resolve));
    this.#rolledAt = this.#parts.state.lastIndex();
  }

  list(): readonly DiskFile[] {
    const { fileSystem, dataDirectory, sealedFiles } = this.#parts;
    const { files } = atRestInventory(fileSystem, { ...placesIn(dataDirectory), sealedFiles });
    // A hand-written plaintext ACL file is left alone. The node encrypts it the next time it writes the file.
    return files.filter(({ kind, encrypted }) => kind !== "sealed" || encrypted);
  }

  listCold(): Promise<readonly ColdFile[]> {
    return this.#parts.cold.inventory();
  }

  encryptCold({ segment }: ColdFile): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#parts.cold.rewrite(segment, (error) => {
        if (error === null) return resolve();
        this.#parts.verifyCold(segment);
        reject(error);
      });
    });
  }

  hasEarlierWork(): boolean {
    return this.#parts.snapshots.hasEarlier() || this.#parts.cold.hasEarlierChanges();
  }

  async rewrap(files: readonly DiskFile[], keys: AtRestKeys): Promise<void> {
    const workerData: RewrapWork = { paths: files.map(({ path }) => path), keys };
    // The thread inherits the options of Node.js, which decide how it resolves the storage package.
    const options = { workerData, name: "ferrite-rewrap", execArgv: undefined, env: undefined };
    await replyOf(startWorker(import.meta.url, "./rewrap-worker", options), "rewraps keys");
  }

  renew(plain: readonly DiskFile[]): void {
    const { snapshots, log, state } = this.#parts;
    const latest = snapshots.latest();
    if (latest === null || latest.index < this.#rolledAt) {
      // A snapshot cannot contain uncommitted entries, so their segment must stay until they are applied.
      if (state.appliedIndex() >= this.#rolledAt) state.takeSnapshot();
      return;
    }
    const { dataDirectory } = this.#parts;
    const isIn = (directory: string) => (file: DiskFile) => file.path.startsWith(`${directory}/`);
    const { logDirectory, snapshotDirectory } = placesIn(dataDirectory);
    if (this.#compactedAt === latest.index && plain.some(isIn(logDirectory))) {
      // A segment stays until a snapshot covers every index that it ever held. That includes entries truncated before the roll,
      // whose indexes may exceed the last index at that time.
      if (state.appliedIndex() > latest.index) state.takeSnapshot();
    }
    log.compact(latest.index);
    this.#compactedAt = latest.index;
    snapshots.prune(1);
    if (plain.some(isIn(snapshotDirectory)) && !this.#isCopying) void this.#copyLatest();
  }

  /** Encrypts the latest snapshot by copying it. Without further writes, no newer snapshot would replace it. */
  async #copyLatest(): Promise<void> {
    const { snapshots, onFailed } = this.#parts;
    const latest = snapshots.latest();
    if (latest === null) return;
    this.#isCopying = true;
    try {
      await copySnapshot(snapshots, latest);
    } catch (error) {
      // The failure does not matter if a newer snapshot has replaced this one.
      if (snapshots.latest()?.index === latest.index) onFailed(error as Error);
    } finally {
      this.#isCopying = false;
    }
  }
}

/** Where a node keeps its log, snapshots and cold values. */
export function placesIn(dataDirectory: string): AtRestPaths & { readonly coldDirectory: string } {
  return {
    logDirectory: `${dataDirectory}/log`,
    snapshotDirectory: `${dataDirectory}/snapshots`,
    coldDirectory: `${dataDirectory}/cold`,
  };
}
