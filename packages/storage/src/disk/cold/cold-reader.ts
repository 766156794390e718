/** Reads ranges of segments. It keeps the most recently used files open, each with the data key from its validated header. */
import type { ColdSegment } from "../../keyspace/cold/cold-segments.ts";
import type { SegmentRange } from "../ports.ts";
import type { AtRestKeys, FileKey } from "../encryption/file-envelope.ts";
import { StorageError, shortageOf } from "../errors.ts";
import type { CallbackFile, CallbackFileSystem } from "../files/callback-file-system.ts";
import {
  coldBlockBytes,
  coldFileBytes,
  coldFileName,
  corruptColdFile,
  decodeColdHeader,
  openColdBlock,
} from "../formats/cold-file-format.ts";
import { sectorBytes, type FileOwner } from "../formats/file-header.ts";

/** A longer range of an encrypted file is read and decrypted in several steps, so that the event loop stays responsive. */
export const coldDecryptionBytesMax = 1024 * 1024;

export type OnRead = (error: Error | null, bytes: Buffer) => void;

export interface ColdReaderOptions extends FileOwner {
  readonly directory: string;
  readonly openFilesMax: number;
  readonly keys: () => AtRestKeys | null;
  /** Closes an idle file of another reader at once. Returns false if there is none. */
  readonly closeOther: () => boolean;
}

interface Read {
  readonly range: SegmentRange;
  readonly done: OnRead;
}

interface OpenFile {
  readonly name: string;
  readonly path: string;
  /** Null until the header has been validated. */
  handle: CallbackFile | null;
  key: FileKey | null;
  /** The corruption of a plain file's header, which fails all reads but those with `ignoresHeader`. */
  headerError: Error | null;
  /** The reads that wait for the header. */
  readonly waiting: Read[];
  /** The reads in progress, including those that wait for the header. */
  reads: number;
}

const noBytes = Buffer.alloc(0);

export class ColdReader {
  readonly #files: CallbackFileSystem;
  readonly #options: ColdReaderOptions;
  /** By name, least recently used first. A file that is no longer here is closed after its last read. */
  readonly #open = new Map<string, OpenFile>();
  /** Reads that wait for a descriptor, because every open file is in use. */
  readonly #queued = new Set<Read>();

  constructor(files: CallbackFileSystem, options: ColdReaderOptions) {
    this.#files = files;
    this.#options = options;
  }

  read(range: SegmentRange, done: OnRead): void {
    const read = { range, done };
    if (!this.#start(read)) this.#queued.add(read);
  }

  /** Makes later reads open the file again. */
  forget(name: string): void {
    const file = this.#open.get(name);
    if (file === undefined) return;
    this.#open.delete(name);
    if (file.reads === 0) close(file.handle);
  }

  forgetAll(): void {
    for (const name of this.#open.keys()) this.forget(name);
  }

  /** Opens any file. If the process is out of descriptors, it closes idle files and tries again. */
  open(...[path, mode, done]: Parameters<CallbackFileSystem["open"]>): void {
    this.#files.open(path, mode, (error, handle) => {
      if (shortageOf(error) !== "openFiles") return done(error, handle);
      const idle = this.#takeIdle();
      if (idle !== null) close(idle.handle, () => this.open(path, mode, done));
      else if (this.#options.closeOther()) this.open(path, mode, done);
      else done(error, handle);
    });
  }

  /** Closes one idle file before it returns. Returns false if there is none. */
  closeIdle(): boolean {
    const idle = this.#takeIdle();
    try {
      idle?.handle?.closeSync();
    } catch {
      // The descriptor is released anyway, and nothing was written through it.
    }
    return idle !== null;
  }

  /** Returns false if the read must wait for a descriptor. */
  #start(read: Read): boolean {
    const name = coldFileName(read.range.segment);
    const known = this.#open.get(name);
    if (known !== undefined) {
      this.#open.delete(name);
      this.#open.set(name, known);
      known.reads += 1;
      if (known.handle === null) known.waiting.push(read);
      else this.#readFrom(known, known.handle, read);
      return true;
    }
    const isFull = this.#open.size >= this.#options.openFilesMax;
    const evicted = isFull ? this.#takeIdle() : null;
    if (isFull && evicted === null) return false;
    const path = `${this.#options.directory}/${name}`;
    const file: OpenFile = {
      name,
      path,
      handle: null,
      key: null,
      headerError: null,
      waiting: [read],
      reads: 1,
    };
    this.#open.set(name, file);
    close(evicted?.handle ?? null, () => this.#load(file, read.range.segment));
    return true;
  }

  #takeIdle(): OpenFile | null {
    for (const file of this.#open.values()) {
      if (file.reads > 0) continue;
      this.#open.delete(file.name);
      return file;
    }
    return null;
  }

  #load(file: OpenFile, segment: ColdSegment): void {
    const keysBefore = this.#options.keys();
    this.open(file.path, "read", (openError, handle) => {
      if (handle === null) return this.#fail(file, openError);
      const sector = new Uint8Array(sectorBytes);
      handle.read(sector, 0, (readError, count) => {
        if (readError !== null) return close(handle, () => this.#fail(file, readError));
        const keys = this.#options.keys();
        // The sector may predate a rewrap whose old key has just been dropped.
        if (keys !== keysBefore) return close(handle, () => this.#load(file, segment));
        try {
          const expected = { ...this.#options, segment, file: file.path, keys };
          file.key = decodeColdHeader(sector.subarray(0, count), expected);
        } catch (error) {
          if (!(error instanceof StorageError)) throw error;
          if (keys !== null || error.code !== "damaged")
            return close(handle, () => this.#fail(file, error));
          file.headerError = error;
        }
        file.handle = handle;
        for (const read of file.waiting.splice(0)) this.#readFrom(file, handle, read);
      });
    });
  }

  #fail(file: OpenFile, error: Error | null): void {
    if (this.#open.get(file.name) === file) this.#open.delete(file.name);
    let failed = file.waiting;
    if (shortageOf(error) === "openFiles") {
      for (const read of file.waiting) this.#queued.add(read);
      // The descriptor of another file becomes free when its reads have finished. Without one, waiting is pointless.
      if (this.#open.size > 0) return;
      failed = [...this.#queued];
      this.#queued.clear();
    }
    this.#startQueued();
    for (const { done } of failed) done(error, noBytes);
  }

  #startQueued(): void {
    for (const read of this.#queued) {
      if (!this.#start(read)) return;
      this.#queued.delete(read);
    }
  }

  #readFrom(file: OpenFile, handle: CallbackFile, { range, done }: Read): void {
    readRange({ handle, path: file.path, key: file.key }, range, (readError, bytes) => {
      const error = (range.ignoresHeader === true ? null : file.headerError) ?? readError;
      file.reads -= 1;
      // The next read opens the file again, in case it has been repaired.
      if (error !== null && this.#open.get(file.name) === file) this.#open.delete(file.name);
      if (file.reads === 0) {
        if (this.#open.get(file.name) === file) this.#startQueued();
        else close(handle, () => this.#startQueued());
      }
      done(error, error === null ? bytes : noBytes);
    });
  }
}

/** Ignores an error, because the descriptor is released anyway and nothing was written through it. */
function close(handle: CallbackFile | null, done: () => void = () => undefined): void {
  if (handle === null) done();
  else handle.close(done);
}

interface Source {
  readonly handle: CallbackFile;
  readonly path: string;
  readonly key: FileKey | null;
}

function readRange(source: Source, range: SegmentRange, done: OnRead): void {
  const { segment, offsetBytes, lengthBytes } = range;
  const end = offsetBytes + lengthBytes;
  const isInside =
    offsetBytes >>> 0 === offsetBytes &&
    lengthBytes >>> 0 === lengthBytes &&
    end <= segment.sizeBytes;
  if (!isInside) {
    const message = `Bytes ${offsetBytes} to ${end} are outside segment ${segment.id} of cold values`;
    // The empty read defers the callback.
    source.handle.read(noBytes, 0, () => done(new StorageError("limitExceeded", message), noBytes));
    return;
  }
  const bytes = Buffer.allocUnsafeSlow(lengthBytes);
  const { key } = source;
  if (key === null) {
    fill(source, { into: bytes, position: sectorBytes + offsetBytes }, done);
    return;
  }
  const blocksEnd = Math.min(Math.ceil(end / coldBlockBytes) * coldBlockBytes, segment.sizeBytes);
  const decryptFrom = (start: number): void => {
    const stop = Math.min(start + coldDecryptionBytesMax, blocksEnd);
    const position = coldFileBytes(start, true);
    const into = Buffer.allocUnsafeSlow(coldFileBytes(stop, true) - position);
    fill(source, { into, position }, (error) => {
      if (error !== null) return done(error, noBytes);
      for (let at = start; at < stop; at += coldBlockBytes) {
        const blockAt = coldFileBytes(at, true);
        const plain = openColdBlock(key, at, into.subarray(blockAt - position));
        if (plain === null) {
          return done(corruptColdFile("fails authentication", source.path, blockAt), noBytes);
        }
        const from = Math.max(at, offsetBytes);
        bytes.set(plain.subarray(from - at, end - at), from - offsetBytes);
      }
      if (stop < blocksEnd) decryptFrom(stop);
      else done(null, bytes);
    });
  };
  decryptFrom(offsetBytes - (offsetBytes % coldBlockBytes));
}

function fill(
  { handle, path }: Source,
  { into, position }: { readonly into: Buffer; readonly position: number },
  done: OnRead,
): void {
  handle.read(into, position, (error, count) => {
    const isShort = error === null && count < into.length;
    done(isShort ? corruptColdFile("is truncated", path, position + count) : error, into);
  });
}
