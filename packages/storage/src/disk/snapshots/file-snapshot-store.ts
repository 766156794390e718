/** The snapshots of one node, one file each: on the real disk, or on any `FileSystem` with externally scheduled steps. */
import {
  NodeCallbackFileSystem,
  ScheduledFileSystem,
  type CallbackFileSystem,
} from "../files/callback-file-system.ts";
import type { FileSystem } from "../files/file-system.ts";
import { NodeFileSystem } from "../files/node-file-system.ts";
import {
  loadSnapshots,
  temporarySuffix,
  type SnapshotStoreOptions,
  type StoredSnapshot,
} from "./snapshot-loading.ts";
import type { SnapshotMeta } from "@ferrite/raft";
import {
  checkAtRestKeys,
  makeEnvelope,
  randomBytesOfThisMachine,
  type AtRestKeys,
} from "../encryption/file-envelope.ts";
import { StorageError, damaged } from "../errors.ts";
import { FileSnapshotSink, type FinishedBody } from "./file-snapshot-sink.ts";
import type { SnapshotSink, SnapshotStore, SnapshotRange } from "../ports.ts";
import { openBlock } from "./snapshot-blocks.ts";
import {
  encodeSnapshotStart,
  snapshotBlockBytes,
  snapshotFileName,
  snapshotIdentity,
  type SnapshotStart,
} from "../formats/snapshot-format.ts";
import { encodeSnapshotMeta } from "../formats/snapshot-meta.ts";

/** A snapshot and how it is being used. */
interface Held {
  readonly snapshot: StoredSnapshot;
  /** The number of reads in flight. */
  reads: number;
  /** Whether it was read since the last `prune`. */
  readSincePrune: boolean;
}

type OnRead = (error: Error | null, bytes: Uint8Array) => void;

const noBytes: Uint8Array = new Uint8Array(0);

export class SnapshotFiles implements SnapshotStore {
  readonly #files: CallbackFileSystem;
  readonly #options: SnapshotStoreOptions;
  /** Oldest first. */
  #held: Held[];
  /** Paths that are being replaced, each with the reads that wait to be retried afterwards. */
  readonly #replacing: Map<string, (() => void)[]> = new Map();
  /** The holds that protect files from `prune`. */
  readonly #holds: Set<{ readonly path: string }> = new Set();
  /** Undelivered reads, oldest first. `answer` is set when the result is ready. */
  readonly #unanswered: { answer: (() => void) | null }[] = [];
  /** The snapshots that are being written, and (below) those that were at the last `useKeys`. */
  readonly #open = new Set<object>();
  #earlier: ReadonlySet<object> = new Set();
  #temporaryCount = 0;
  #keys: AtRestKeys | null;

  /** `snapshots` is the result of `loadSnapshots`. */
  constructor(
    files: CallbackFileSystem,
    options: SnapshotStoreOptions,
    snapshots: readonly StoredSnapshot[],
  ) {
    this.#files = files;
    this.#options = options;
    this.#keys = options.encryption ?? null;
    this.#held = snapshots.map((snapshot) => ({ snapshot, reads: 0, readSincePrune: false }));
  }

  latest(): SnapshotMeta | null {
    return this.#held.at(-1)?.snapshot.meta ?? null;
  }

  /** Encrypts new snapshots with `keys`. Throws `limitExceeded` for an invalid key. */
  useKeys(keys: AtRestKeys): void {
    checkAtRestKeys(keys);
    this.#keys = keys;
    this.#earlier = new Set(this.#open);
  }

  /** Whether a snapshot from before the last `useKeys` is still being written. It needs an earlier key, and may have no file yet. */
  hasEarlier(): boolean {
    return !this.#open.isDisjointFrom(this.#earlier);
  }

  /** Throws `limitExceeded` if the metadata is too long. The sink reports disk errors. */
  create(meta: SnapshotMeta): SnapshotSink {
    const { directory } = this.#options;
    const path = `${directory}/${snapshotFileName(meta)}`;
    this.#temporaryCount += 1;
    const target = {
      directory,
      path,
      // The name is numbered because an aborted snapshot's file may still exist when the next one starts.
      temporaryPath: `${path}.${this.#temporaryCount}${temporarySuffix}`,
      start: this.#startOf(meta),
    };
    this.#open.add(target);
    return new FileSnapshotSink(this.#files, target, {
      onEnded: () => this.#open.delete(target),
      // Keep any reads that already wait for another writer of this path. A lost read would block all later ones.
      onReplacing: () => this.#replacing.set(path, this.#replacing.get(path) ?? []),
      onReplaced: (body) => {
        if (body !== null) {
          this.#committed(meta, body);
        }
        const waiting = this.#replacing.get(path) ?? [];
        this.#replacing.delete(path);
        for (const read of waiting) {
          read();
        }
      },
    });
  }

  read(meta: SnapshotMeta, range: SnapshotRange, onRead: OnRead): void {
    const read: { answer: (() => void) | null } = { answer: null };
    this.#unanswered.push(read);
    this.#read(meta, range, (error, bytes) => {
      read.answer = () => onRead(error, bytes);
      while (this.#unanswered[0]?.answer) this.#unanswered.shift()?.answer?.();
    });
  }

  /** Reads run concurrently in the thread pool and finish in any order. */
  #read(meta: SnapshotMeta, range: SnapshotRange, onRead: OnRead): void {
    const held = this.#held.find(
      ({ snapshot }) => snapshot.meta.index === meta.index && snapshot.meta.term === meta.term,
    );
    if (held === undefined) {
      onRead(
        new StorageError("closed", `There is no snapshot at index ${meta.index} any more`),
        noBytes,
      );
      return;
    }
    held.reads += 1;
    held.readSincePrune = true;
    this.#readBlocks(held.snapshot, range, (error, bytes) => {
      held.reads -= 1;
      if (
        error === null ||
        !this.#readAgain(held.snapshot, () => this.#read(meta, range, onRead))
      ) {
        onRead(error, bytes);
      }
    });
  }

  /**
   * A snapshot may be rewritten with a new key during a read, which then fails because it used the old key. Returns true if `read` is
   * retried for that reason, now or later.
   */
  #readAgain(snapshot: StoredSnapshot, read: () => void): boolean {
    const waiting = this.#replacing.get(snapshot.path);
    if (waiting !== undefined) {
      waiting.push(read);
      return true;
    }
    const isReplaced = this.#held.some(
      (held) => held.snapshot.path === snapshot.path && held.snapshot !== snapshot,
    );
    if (isReplaced) {
      read();
    }
    return isReplaced;
  }

  prune(keep: number): void {
    const candidates = this.#held.slice(0, Math.max(0, this.#held.length - keep));
    const kept = new Set([...this.#holds].map(({ path }) => path));
    const unused = candidates.filter(
      ({ snapshot, reads, readSincePrune }) =>
        reads === 0 && !readSincePrune && !kept.has(snapshot.path),
    );
    this.#held = this.#held.filter((held) => !unused.includes(held));
    for (const held of this.#held) {
      held.readSincePrune = false;
    }
    for (const { snapshot } of unused) {
      // A failed removal only wastes space. The file is found and pruned again after the next start.
      this.#files.remove(snapshot.path, () => undefined);
    }
  }

  /** Holds by path, because the same snapshot may be rewritten meanwhile. */
  hold(meta: SnapshotMeta): () => void {
    const hold = { path: `${this.#options.directory}/${snapshotFileName(meta)}` };
    this.#holds.add(hold);
    return () => void this.#holds.delete(hold);
  }

  /** Encodes the header and metadata. Every file gets a new data key, even on a retry. */
  #startOf(meta: SnapshotMeta): SnapshotStart {
    const identity = snapshotIdentity(this.#options, snapshotFileName(meta));
    const randomBytes = this.#options.randomBytes ?? randomBytesOfThisMachine;
    const envelope = this.#keys === null ? null : makeEnvelope(identity, this.#keys, randomBytes);
    return encodeSnapshotStart(this.#options, encodeSnapshotMeta(meta), envelope);
  }

  #committed(meta: SnapshotMeta, { bodyBytes, ...body }: FinishedBody): void {
    const snapshot: StoredSnapshot = { ...body, meta: { ...meta, sizeBytes: bodyBytes } };
    const others = this.#held.filter((held) => held.snapshot.path !== snapshot.path);
    this.#held = [...others, { snapshot, reads: 0, readSincePrune: false }].toSorted((a, b) =>
      a.snapshot.path < b.snapshot.path ? -1 : 1,
    );
  }

  /** Reads and verifies the blocks that cover the range, and returns only the range. */
  #readBlocks(snapshot: StoredSnapshot, range: SnapshotRange, onRead: OnRead): void {
    const bodyBytes = snapshot.meta.sizeBytes;
    const start = Math.min(range.offsetBytes, bodyBytes);
    const end = Math.min(start + range.lengthBytes, bodyBytes);
    if (start === end) {
      onRead(null, noBytes);
      return;
    }
    const firstBlock = Math.floor(start / snapshotBlockBytes);
    const blocksStart = firstBlock * snapshotBlockBytes;
    const blocksEnd = Math.min(Math.ceil(end / snapshotBlockBytes) * snapshotBlockBytes, bodyBytes);
    const bytes = new Uint8Array(blocksEnd - blocksStart);
    const position = snapshot.bodyAt + blocksStart;
    this.#files.open(snapshot.path, "read", (openError, file) => {
      if (file === null) return onRead(openError, noBytes);
      file.read(bytes, position, (readError, count) => {
        const place = { file: snapshot.path, offsetBytes: position + count };
        const short = count < bytes.length ? damaged("This snapshot is truncated", place) : null;
        file.close((closeError) => {
          const error = readError ?? short ?? closeError ?? openBlocks(snapshot, firstBlock, bytes);
          if (error !== null) onRead(error, noBytes);
          else onRead(null, bytes.subarray(start - blocksStart, end - blocksStart));
        });
      });
    });
  }
}

/** Verifies and decrypts blocks in place. Returns the first error, or null. */
function openBlocks(
  snapshot: StoredSnapshot,
  firstBlock: number,
  bytes: Uint8Array,
): StorageError | null {
  try {
    for (let at = 0; at < bytes.length; at += snapshotBlockBytes) {
      const stored = bytes.subarray(at, at + snapshotBlockBytes);
      const plain = openBlock(snapshot, firstBlock + at / snapshotBlockBytes, stored);
      if (plain !== stored) {
        stored.set(plain);
      }
    }
    return null;
  } catch (error) {
    if (error instanceof StorageError) {
      return error;
    }
    throw error;
  }
}

/** The production store, which uses the thread pool. */
export class FileSnapshotStore extends SnapshotFiles {
  /** Rejects with a `StorageError` naming the file if a snapshot is corrupt or foreign. */
  static async open(options: SnapshotStoreOptions): Promise<FileSnapshotStore> {
    const snapshots = loadSnapshots(new NodeFileSystem(), options);
    return new FileSnapshotStore(new NodeCallbackFileSystem(), options, snapshots);
  }
}

/** On a synchronous file system; every step of every operation is handed to `schedule`. For the simulator. */
export class FileSystemSnapshotStore extends SnapshotFiles {
  /** Throws a `StorageError` naming the file if a snapshot is corrupt or foreign. */
  static open(
    fileSystem: FileSystem,
    options: SnapshotStoreOptions & { readonly schedule: (run: () => void) => void },
  ): FileSystemSnapshotStore {
    const snapshots = loadSnapshots(fileSystem, options);
    const files = new ScheduledFileSystem(fileSystem, options.schedule);
    return new FileSystemSnapshotStore(files, options, snapshots);
  }
}
