/**
 * The segments of a state machine that runs without a node. Those that a stopped node already has are read in place.
 * All others go to a temporary directory, encrypted with a key that exists only in this process.
 */
import { promisify } from "node:util";
import { randomBytes, randomUUID } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import {
  atRestKeyBytes,
  ColdFiles,
  KeyspaceError,
  NodeFileSystem,
  shortageOf,
  type ColdPlace,
  type ColdSegment,
  type ColdStore,
  type ColdValues,
  type Keyspace,
  type SegmentRange,
} from "@ferrite/storage";
import { BackupError } from "../export/errors.ts";
import { isIntact } from "../export/segment-reading.ts";

export class OfflineSegments implements ColdValues {
  readonly #parent: string;
  #nodeFiles: ColdStore | null = null;
  readonly #otherFiles: ColdStore[] = [];
  #temporary: { readonly directory: string; readonly store: ColdStore } | null = null;
  /** Whether a segment that differs from its checksum was stored, so that the state needs `salvageSegments`. */
  hasImperfect = false;

  /** The temporary directory is created in `parent` when it is first needed. */
  constructor(parent: string) {
    this.#parent = parent;
  }

  /** These files are only read. */
  useNodeFiles(files: ColdStore): void {
    this.#nodeFiles?.close();
    this.#nodeFiles = files;
  }

  /** The files of another member, which supply the values that are corrupt here. They are only read. */
  addOtherFiles(files: ColdStore): void {
    this.#otherFiles.push(files);
  }

  /** Null until a segment was stored. */
  get directory(): string | null {
    return this.#temporary?.directory ?? null;
  }

  /** @throws KeyspaceError COLD_UNREADABLE, which ends a replay instead of failing one command */
  sealed(segment: ColdSegment, bytes: Buffer): void {
    if (this.#nodeFiles?.has(segment) === true && this.problemOf(segment) === null) return;
    this.hasImperfect ||= !isIntact(segment, bytes);
    try {
      (this.#temporary ??= this.#createTemporary()).store.writeSync(segment, bytes);
    } catch (error) {
      const text = `segment ${segment.id} cannot be stored in ${this.#parent}`;
      throw new KeyspaceError("COLD_UNREADABLE", `${text}: ${(error as Error).message}`);
    }
  }

  read(place: ColdPlace): Buffer {
    try {
      const bytes = this.#read({ ...place, ignoresHeader: true });
      if (crc32(bytes) === place.checksum) return bytes;
      throw new BackupError("DAMAGED", "its checksum does not match");
    } catch (error) {
      const copy = this.#otherCopy(place);
      if (copy !== null) return copy;
      const text = `a value in segment ${place.segmentId} cannot be read`;
      throw new KeyspaceError("COLD_UNREADABLE", `${text}: ${(error as Error).message}`);
    }
  }

  isReadable(place: ColdPlace): boolean {
    try {
      this.read(place);
      return true;
    } catch (error) {
      if (error instanceof KeyspaceError && error.code === "COLD_UNREADABLE") return false;
      throw error;
    }
  }

  /** Returns a whole, verified segment. @throws BackupError DAMAGED, StorageError, or a system error */
  readSegment(segment: ColdSegment): Buffer {
    const bytes = this.#read({ segment, offsetBytes: 0, lengthBytes: segment.sizeBytes });
    if (isIntact(segment, bytes)) return bytes;
    throw new BackupError("DAMAGED", `segment ${segment.id} does not match its checksum`);
  }

  /** Returns why the segment cannot be read, or null if it is intact. */
  problemOf(segment: ColdSegment): string | null {
    try {
      this.readSegment(segment);
      return null;
    } catch (error) {
      return (error as Error).message;
    }
  }

  /** Deletes the segment's temporary file, if it has one. */
  async discard(segment: ColdSegment): Promise<void> {
    const store = this.#temporary?.store;
    if (store?.has(segment) === true) await promisify(store.remove.bind(store))(segment);
  }

  /** Deletes the temporary files that the keyspace no longer needs. */
  async discardUnused({ cold }: Keyspace): Promise<void> {
    for (const segment of this.#temporary?.store.list() ?? []) {
      if (!cold.segments.sealed.has(segment.id)) await this.discard(segment);
    }
  }

  /** Deletes the temporary directory. */
  close(): void {
    for (const files of this.#otherFiles) files.close();
    this.#nodeFiles?.close();
    if (this.#temporary === null) return;
    this.#temporary.store.close();
    rmSync(this.#temporary.directory, { recursive: true, force: true });
    this.#temporary = null;
  }

  #otherCopy(place: ColdPlace): Buffer | null {
    for (const files of this.#otherFiles) {
      try {
        const bytes = files.readSync({ ...place, ignoresHeader: true });
        if (crc32(bytes) === place.checksum) return bytes;
      } catch (error) {
        // The caller reports the value as lost if no copy can be read.
        if (shortageOf(error) !== null) throw error;
      }
    }
    return null;
  }

  #read(range: SegmentRange): Buffer {
    const stores = [this.#temporary?.store, this.#nodeFiles];
    const store = stores.find((each) => each?.has(range.segment));
    if (store) return store.readSync(range);
    throw new BackupError("DAMAGED", `the file of segment ${range.segment.id} is missing`);
  }

  #createTemporary(): { readonly directory: string; readonly store: ColdStore } {
    mkdirSync(this.#parent, { recursive: true, mode: 0o700 });
    const directory = mkdtempSync(join(this.#parent, "ferrite-segments-"));
    const id = randomUUID();
    const current = { id: 1, bytes: randomBytes(atRestKeyBytes) };
    const encryption = { nodeId: id, current, older: [], acceptsPlainFiles: false };
    const options = { directory, clusterId: id, groupId: 0, encryption };
    return { directory, store: ColdFiles.open(new NodeFileSystem(), options) };
  }
}
