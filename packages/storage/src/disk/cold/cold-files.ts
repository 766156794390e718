/** The segments of cold values of one node, one file each. The writes and the removal of a segment run in the order of the calls. */
import {
  NodeCallbackFileSystem,
  ScheduledFileSystem,
  type Done,
  type CallbackFile,
  type CallbackFileSystem,
  type Opened,
} from "../files/callback-file-system.ts";
import { dirname } from "node:path";
import { crc32 } from "node:zlib";
import type { ColdSegment } from "../../keyspace/cold/cold-segments.ts";
import type { ColdLocation, ColdStore, SegmentRange } from "../ports.ts";
import {
  checkAtRestKeys,
  makeEnvelope,
  randomBytesOfThisMachine,
  type AtRestKeys,
  type RandomBytes,
  type FileEnvelope,
} from "../encryption/file-envelope.ts";
import { StorageError, systemErrorCode } from "../errors.ts";
import { namesIn, type FileSystem } from "../files/file-system.ts";
import {
  coldFileBytes,
  coldFileName,
  coldIdentity,
  corruptColdFile,
  parseColdFileName,
  encodeColdHeader,
  sealColdBlocks,
} from "../formats/cold-file-format.ts";
import { inspectColdFile, type ColdFile } from "../at-rest-files.ts";
import { ColdReader, type OnRead } from "./cold-reader.ts";
import { snapshotSyncBytes } from "../snapshots/file-snapshot-sink.ts";
import { encodeClusterId, type FileOwner } from "../formats/file-header.ts";

// Writes the contents of one file of cold values, slice by slice.

/** The most that one step encrypts and writes. It is a multiple of the block size, and divides `snapshotSyncBytes`. */
export const coldSliceBytes = 256 * 1024;

/** Supplies the bytes of a segment from `start` to `end`. It is called for consecutive slices. */
export type Slices = (start: number, end: number, done: OnRead) => void;

export interface ColdContents {
  readonly owner: FileOwner;
  readonly segment: ColdSegment;
  readonly envelope: FileEnvelope | null;
  readonly slices: Slices;
}

/** Writes, syncs and closes the file. It is closed after an error too. */
export function writeColdFile(file: CallbackFile, contents: ColdContents, done: Done): void {
  const { owner, segment, envelope, slices } = contents;
  const finish: Done = (error) => file.close((closeError) => done(error ?? closeError));
  const writeFrom = (start: number): void => {
    if (start === segment.sizeBytes) return finish(null);
    const end = Math.min(start + coldSliceBytes, segment.sizeBytes);
    const next: Done = (error) => (error === null ? writeFrom(end) : finish(error));
    slices(start, end, (sliceError, plain) => {
      if (sliceError !== null) return finish(sliceError);
      const stored = envelope === null ? plain : sealColdBlocks(envelope.key, start, plain);
      file.write(stored, coldFileBytes(start, envelope !== null), (error) => {
        const isSyncDue = end === segment.sizeBytes || end % snapshotSyncBytes === 0;
        if (error === null && isSyncDue) file.sync(next);
        else next(error);
      });
    });
  };
  file.write(encodeColdHeader(owner, segment, envelope), 0, (error) =>
    error === null ? writeFrom(0) : finish(error),
  );
}

/** The default number of files that are held open for `read`, and again for `readSync`. */
export const coldOpenFilesMax = 4096;

export interface ColdFilesOptions extends FileOwner {
  /** Created at the first write. */
  readonly directory: string;
  /** The keys for encrypting new files and reading encrypted ones. Default: null, no encryption. */
  readonly encryption?: AtRestKeys | null;
  /** The source of data keys. Defaults to the system's; the simulator passes its own. */
  readonly randomBytes?: RandomBytes;
  /** Default: `coldOpenFilesMax`. */
  readonly openFilesMax?: number;
}

/** A way to reach the disk: through the thread pool, or blocking. */
interface Access {
  readonly files: CallbackFileSystem;
  readonly reader: ColdReader;
}

interface Change {
  readonly isRemoval: boolean;
  /** The store's keys when the change was requested. */
  readonly keys: AtRestKeys | null;
  readonly run: (done: Done) => void;
  readonly done: Done;
}

export class ColdFiles implements ColdStore {
  readonly #fileSystem: FileSystem;
  readonly #options: ColdFilesOptions;
  readonly #background: Access;
  readonly #blocking: Access;
  /** The steps of the blocking call in progress. A loop runs them, because a large value has too many for the stack. */
  readonly #steps: (() => void)[] = [];
  /** By file name. */
  readonly #segments = new Map<string, ColdSegment>();
  /** By file name. The first change of each list is running. */
  readonly #changes = new Map<string, Change[]>();
  /** What `inventory` has found, by file name. */
  readonly #inspected = new Map<string, ColdFile>();
  #keys: AtRestKeys | null;
  #temporaryCount = 0;
  #isDirectoryDurable = false;

  /** Lists the files and, unless `keepsUnfinished` is set, removes unfinished ones. It reads none of them. Throws system errors. */
  static open(
    fileSystem: FileSystem,
    options: ColdFilesOptions & {
      readonly files?: CallbackFileSystem;
      readonly keepsUnfinished?: boolean;
    },
  ): ColdFiles {
    // This refuses a cluster ID that no file could store.
    encodeClusterId(options);
    if (options.encryption) checkAtRestKeys(options.encryption);
    const store = new ColdFiles(fileSystem, options.files ?? new NodeCallbackFileSystem(), options);
    for (const name of namesIn(fileSystem, options.directory)) {
      const parsed = parseColdFileName(name);
      if (parsed === null) continue;
      if (!parsed.isTemporary) store.#segments.set(name, parsed.segment);
      else if (options.keepsUnfinished !== true) fileSystem.remove(`${options.directory}/${name}`);
    }
    // After a process crash, the newest renames may not be durable yet, and the next snapshot relies on them.
    if (store.#segments.size > 0) fileSystem.syncDirectory(options.directory);
    return store;
  }

  private constructor(
    fileSystem: FileSystem,
    files: CallbackFileSystem,
    options: ColdFilesOptions,
  ) {
    this.#fileSystem = fileSystem;
    this.#options = options;
    this.#keys = options.encryption ?? null;
    const { openFilesMax = coldOpenFilesMax } = options;
    const accessThrough = (through: CallbackFileSystem, other: () => Access): Access => ({
      files: through,
      reader: new ColdReader(through, {
        ...options,
        openFilesMax,
        keys: () => this.#keys,
        closeOther: () => other().reader.closeIdle(),
      }),
    });
    this.#background = accessThrough(files, () => this.#blocking);
    this.#blocking = accessThrough(
      new ScheduledFileSystem(fileSystem, (step) => this.#steps.push(step)),
      () => this.#background,
    );
  }

  get location(): ColdLocation {
    const { directory, clusterId, groupId } = this.#options;
    return { directory, clusterId, groupId, encryption: this.#keys };
  }

  list(): readonly ColdSegment[] {
    return [...this.#segments.values()];
  }

  /** Computed from the names. While encryption is being turned on, it counts the tags (0.1 %) of plain files too. */
  get sizeBytes(): number {
    let total = 0;
    for (const { sizeBytes } of this.#segments.values()) {
      total += coldFileBytes(sizeBytes, this.#keys !== null);
    }
    return total;
  }

  has(segment: ColdSegment): boolean {
    return this.#segments.has(coldFileName(segment));
  }

  dropVanished(done: (error: Error | null, vanished: readonly ColdSegment[]) => void): void {
    const known = [...this.#segments].filter(([name]) => !this.#changes.has(name));
    this.#background.files.list(this.#options.directory, (error, names) => {
      if (error !== null && systemErrorCode(error) !== "ENOENT") return done(error, []);
      const present = new Set(names);
      const vanished = known.filter(
        ([name]) => !present.has(name) && this.#segments.has(name) && !this.#changes.has(name),
      );
      // The descriptors stay open, because they may hold the last copy.
      for (const [name] of vanished) this.#segments.delete(name);
      done(
        null,
        vanished.map(([, segment]) => segment),
      );
    });
  }

  /** Encrypts new files with `keys`, and opens files with them. Throws `limitExceeded` for an invalid key. */
  useKeys(keys: AtRestKeys): void {
    checkAtRestKeys(keys);
    this.#keys = keys;
    this.close();
  }

  /** Whether a write or removal from before the last `useKeys` is in progress. `inventory` may omit its file, which needs an earlier key. */
  hasEarlierChanges(): boolean {
    return [...this.#changes.values()].flat().some(({ keys }) => keys !== this.#keys);
  }

  /**
   * Lists the files with the node keys that they need. It reads headers in the background, one at a time, and remembers those that no
   * rewrap will change. Rejects with system errors.
   */
  async inventory(): Promise<ColdFile[]> {
    const files: ColdFile[] = [];
    for (const [name, segment] of new Map(this.#segments)) {
      let file = this.#inspected.get(name) ?? null;
      if (
        file === null ||
        (file.encrypted && file.nodeKeyIds.join() !== `${this.#keys?.current.id}`)
      ) {
        const isChanging = this.#changes.has(name);
        // One file at a time leaves the other threads of the pool to reads.
        file = await inspectColdFile(this.#background.reader, this.#pathOf(segment), segment);
        if (file !== null && !isChanging && this.has(segment)) this.#inspected.set(name, file);
      }
      if (file !== null) files.push(file);
    }
    return files;
  }

  read(range: SegmentRange, done: OnRead): void {
    this.#background.reader.read(range, done);
  }

  readSync(range: SegmentRange): Buffer {
    return this.#block((done) => this.#blocking.reader.read(range, done));
  }

  write(segment: ColdSegment, bytes: Buffer, done: Done): void {
    const slices = slicesOf(segment, bytes);
    const run = (next: Done): void => this.#write(this.#background, { segment, slices }, next);
    this.#enqueue(segment, { isRemoval: false, run, done });
  }

  writeSync(segment: ColdSegment, bytes: Buffer): void {
    if (this.#isBeingRemoved(segment)) {
      throw new StorageError("closed", `Segment ${segment.id} of cold values is being removed`);
    }
    const slices = slicesOf(segment, bytes);
    this.#block<null>((done) =>
      this.#write(this.#blocking, { segment, slices }, (error) => done(error, null)),
    );
  }

  /**
   * Replaces a file with a copy under the current keys, which encrypts a plain file. It holds one slice in memory, and leaves the file
   * unchanged if its bytes do not match the segment's checksum. It does nothing if the file is gone.
   */
  rewrite(segment: ColdSegment, done: Done): void {
    let checksum = 0;
    const slices: Slices = (start, end, onRead) => {
      this.read({ segment, offsetBytes: start, lengthBytes: end - start }, (error, bytes) => {
        if (error !== null) return onRead(error, bytes);
        checksum = crc32(bytes, checksum);
        const isCorrupt = end === segment.sizeBytes && checksum !== segment.checksum;
        const path = this.#pathOf(segment);
        onRead(isCorrupt ? corruptColdFile("does not match its checksum", path, 0) : null, bytes);
      });
    };
    const run = (next: Done): void => {
      if (!this.has(segment)) return next(null);
      this.#write(this.#background, { segment, slices }, (error) =>
        next(systemErrorCode(error) === "ENOENT" ? null : error),
      );
    };
    this.#enqueue(segment, { isRemoval: false, run, done });
  }

  /** The removal is synced, because a file that reappeared after a crash could need a key that has been dropped. */
  remove(segment: ColdSegment, done: Done): void {
    this.#segments.delete(coldFileName(segment));
    const run = (next: Done): void => {
      this.#forget(segment);
      const { files } = this.#background;
      files.remove(this.#pathOf(segment), (error) => {
        this.#forget(segment);
        if (error === null) files.syncDirectory(this.#options.directory, next);
        else next(systemErrorCode(error) === "ENOENT" ? null : error);
      });
    };
    this.#enqueue(segment, { isRemoval: true, run, done });
  }

  close(): void {
    this.#background.reader.forgetAll();
    this.#blocking.reader.forgetAll();
    this.#runSteps();
  }

  #enqueue(segment: ColdSegment, request: Omit<Change, "keys">): void {
    const change = { ...request, keys: this.#keys };
    const name = coldFileName(segment);
    const changes = this.#changes.get(name) ?? [];
    this.#changes.set(name, changes);
    const start = ({ run, done }: Change): void =>
      run((error) => {
        changes.shift();
        const [next] = changes;
        if (next === undefined) this.#changes.delete(name);
        done(error);
        if (next !== undefined) start(next);
      });
    if (changes.push(change) === 1) start(change);
  }

  #isBeingRemoved(segment: ColdSegment): boolean {
    return this.#changes.get(coldFileName(segment))?.some(({ isRemoval }) => isRemoval) ?? false;
  }

  #write(
    access: Access,
    { segment, slices }: { readonly segment: ColdSegment; readonly slices: Slices },
    done: Done,
  ): void {
    const { files } = access;
    const owner = this.#options;
    const { directory, randomBytes = randomBytesOfThisMachine } = owner;
    const keys = this.#keys;
    const envelope = keys && makeEnvelope(coldIdentity(owner, segment), keys, randomBytes);
    const path = this.#pathOf(segment);
    this.#temporaryCount += 1;
    const temporaryPath = `${path}.${this.#temporaryCount}.tmp`;
    // The write's error is the one to report. If the removal fails too, the next start finds the file.
    const discard = (file: string, error: Error): void =>
      files.remove(file, () => {
        this.#forget(segment);
        done(error);
      });
    const publish = (): void => {
      this.#forget(segment);
      files.syncDirectory(directory, (error) => {
        // A file that has replaced an earlier one stays, because it is now the only copy.
        if (error !== null) return this.has(segment) ? done(error) : discard(path, error);
        if (!this.#isBeingRemoved(segment)) this.#segments.set(coldFileName(segment), segment);
        done(null);
      });
    };
    this.#create(access, temporaryPath, (createError, file) => {
      if (file === null) return discard(temporaryPath, createError as Error);
      writeColdFile(file, { owner, segment, envelope, slices }, (writeError) => {
        if (writeError !== null) return discard(temporaryPath, writeError);
        files.rename(temporaryPath, path, (error) =>
          error === null ? publish() : discard(temporaryPath, error),
        );
      });
    });
  }

  /** Creates a file, and before it the directory if that is missing. */
  #create({ files, reader }: Access, path: string, done: Opened): void {
    const { directory } = this.#options;
    const onOpened: typeof done = (openError, file) => {
      if (file === null || this.#isDirectoryDurable) return done(openError, file);
      // An earlier attempt may have created the directory and failed before it became durable.
      files.syncDirectory(dirname(directory), (error) => {
        if (error !== null) return file.close(() => done(error, null));
        this.#isDirectoryDurable = true;
        done(null, file);
      });
    };
    reader.open(path, "create", (openError, file) => {
      if (systemErrorCode(openError) !== "ENOENT") return onOpened(openError, file);
      this.#isDirectoryDurable = false;
      try {
        this.#fileSystem.makeDirectory(directory);
      } catch (error) {
        return done(error as Error, null);
      }
      reader.open(path, "create", onOpened);
    });
  }

  #forget(segment: ColdSegment): void {
    const name = coldFileName(segment);
    this.#inspected.delete(name);
    this.#background.reader.forget(name);
    this.#blocking.reader.forget(name);
    this.#runSteps();
  }

  #block<T>(start: (done: (error: Error | null, result: T) => void) => void): T {
    let outcome!: { readonly error: Error | null; readonly result: T };
    start((error, result) => {
      outcome = { error, result };
    });
    this.#runSteps();
    if (outcome.error !== null) throw outcome.error;
    return outcome.result;
  }

  #runSteps(): void {
    while (this.#steps.length > 0) this.#steps.shift()?.();
  }

  #pathOf(segment: ColdSegment): string {
    return `${this.#options.directory}/${coldFileName(segment)}`;
  }
}

function slicesOf(segment: ColdSegment, bytes: Buffer): Slices {
  if (bytes.length !== segment.sizeBytes || bytes.length === 0) {
    throw new RangeError(`Segment ${segment.id} cannot consist of ${bytes.length} bytes`);
  }
  return (start, end, done) => done(null, bytes.subarray(start, end));
}
