/** The `FileSystem` port on the real disk: synchronous node:fs calls, for the log's worker thread and for boot. */
import * as fs from "node:fs";
import { shortageOf } from "../errors.ts";
import { ifThere, type FileHandle, type FileSystem, type OpenMode } from "./file-system.ts";
import type { GradualRemoval } from "./gradual-removal.ts";
import type { Allocate } from "./space-allocation.ts";
import { dirname, resolve } from "node:path";
import { devNull } from "node:os";

// Creates directories durably. If a crash lost a directory's entry, it would also lose every synced file inside.

const directoryMode = 0o700;

/** Creates the directory and its parents with mode 0700. An existing one is left unchanged. Throws system errors. */
export function makeDirectoryDurably(directory: string): void {
  const first = fs.mkdirSync(directory, { recursive: true, mode: directoryMode });
  for (const holder of holdersOfNew(directory, first)) {
    syncDirectoryNames(holder);
  }
}

/**
 * The directories that gained an entry when `directory` was created recursively, deepest first. `first` is the result of mkdir: the
 * first directory that it created, or undefined if it created none.
 */
export function holdersOfNew(directory: string, first: string | undefined): string[] {
  const holders: string[] = [];
  if (first !== undefined) {
    const highest = dirname(resolve(first));
    for (let holder = dirname(resolve(directory)); holder !== highest; holder = dirname(holder)) {
      holders.push(holder);
    }
    holders.push(highest);
  }
  return holders;
}

/** Makes creations, renames and removals in a directory durable. */
export function syncDirectoryNames(directory: string): void {
  const descriptor = fs.openSync(directory, fs.constants.O_RDONLY | fs.constants.O_DIRECTORY);
  try {
    fs.fsyncSync(descriptor);
  } finally {
    fs.closeSync(descriptor);
  }
}

/** The log opens its next segment and, for a moment, its directory. */
const spareCount = 4;

/**
 * File descriptors reserved for the log. When connections have used up all others, the log closes one of these and opens its file
 * instead. If another thread takes the descriptor first, the log waits, as it does for disk space.
 */
export class SpareDescriptors {
  readonly #held: number[] = [];

  constructor() {
    this.#refill();
  }

  /** Runs `open`, releasing spare descriptors as needed. Throws the system error if none is left. */
  use<T>(open: () => T): T {
    for (;;) {
      try {
        const opened = open();
        this.#refill();
        return opened;
      } catch (error) {
        const spare = shortageOf(error) === "openFiles" ? this.#held.pop() : undefined;
        if (spare === undefined) {
          throw error;
        }
        fs.closeSync(spare);
      }
    }
  }

  close(): void {
    for (const descriptor of this.#held.splice(0)) {
      fs.closeSync(descriptor);
    }
  }

  /** Reserves as many descriptors as are available, up to `spareCount`. */
  #refill(): void {
    try {
      while (this.#held.length < spareCount) {
        this.#held.push(fs.openSync(devNull, "r"));
      }
    } catch (error) {
      if (shortageOf(error) !== "openFiles") {
        throw error;
      }
    }
  }
}

export const fileMode = 0o600;
/** O_NOFOLLOW: a symbolic link planted in the data directory must not make the node write somewhere else. */
export const openFlags = {
  create:
    fs.constants.O_NOFOLLOW | fs.constants.O_RDWR | fs.constants.O_CREAT | fs.constants.O_EXCL,
  read: fs.constants.O_NOFOLLOW | fs.constants.O_RDONLY,
  readWrite: fs.constants.O_NOFOLLOW | fs.constants.O_RDWR,
};

/** Zeros are written in pieces of this size. */
const zeroBlockBytes = 1024 * 1024;
let zeroBlock: Uint8Array | null = null;

class NodeFileHandle implements FileHandle {
  readonly #descriptor: number;
  readonly #allocate: Allocate | null;

  constructor(descriptor: number, allocate: Allocate | null) {
    this.#allocate = allocate;
    this.#descriptor = descriptor;
  }

  write(bytes: Uint8Array, position: number): void {
    // A signal or a nearly full disk can cause a short write, so continue until all is written or the kernel reports an error.
    let done = 0;
    while (done < bytes.length) {
      done += fs.writeSync(this.#descriptor, bytes, done, bytes.length - done, position + done);
    }
  }

  read(into: Uint8Array, position: number): number {
    let done = 0;
    while (done < into.length) {
      const count = fs.readSync(this.#descriptor, into, done, into.length - done, position + done);
      if (count === 0) {
        break;
      }
      done += count;
    }
    return done;
  }

  sync(): void {
    fs.fdatasyncSync(this.#descriptor);
  }

  reserve(sizeBytes: number): void {
    zeroBlock ??= new Uint8Array(zeroBlockBytes);
    let position = this.sizeBytes();
    while (position < sizeBytes) {
      const length = Math.min(zeroBlockBytes, sizeBytes - position);
      // After a short write, the next iteration continues from the new size.
      position += fs.writeSync(this.#descriptor, zeroBlock, 0, length, position);
    }
  }

  allocate(startBytes: number, endBytes: number): boolean {
    return this.#allocate?.(this.#descriptor, startBytes, endBytes) ?? false;
  }

  truncate(sizeBytes: number): void {
    fs.ftruncateSync(this.#descriptor, sizeBytes);
  }

  sizeBytes(): number {
    return fs.fstatSync(this.#descriptor).size;
  }

  close(): void {
    fs.closeSync(this.#descriptor);
  }
}

export class NodeFileSystem implements FileSystem {
  readonly #spare: SpareDescriptors | null;
  readonly #removal: GradualRemoval | null;
  readonly #allocate: Allocate | null;

  /** `spare` supplies file descriptors when the process runs out. `removal` frees the space of removed files gradually. */
  constructor(
    spare: SpareDescriptors | null = null,
    removal: GradualRemoval | null = null,
    allocate: Allocate | null = null,
  ) {
    this.#allocate = allocate;
    this.#removal = removal;
    this.#spare = spare;
  }

  open(path: string, mode: OpenMode): FileHandle {
    const descriptor = this.#opening(() => fs.openSync(path, openFlags[mode], fileMode));
    return new NodeFileHandle(descriptor, this.#allocate);
  }

  exists(path: string): boolean {
    // A dangling symbolic link counts as existing. Otherwise the caller would recreate data that the operator keeps elsewhere.
    return ifThere(() => fs.lstatSync(path)) !== null;
  }

  list(directory: string): string[] {
    return fs.readdirSync(directory).toSorted();
  }

  makeDirectory(directory: string): void {
    makeDirectoryDurably(directory);
  }

  rename(from: string, to: string): void {
    fs.renameSync(from, to);
  }

  remove(path: string): void {
    if (this.#removal === null) {
      fs.unlinkSync(path);
    } else {
      this.#removal.remove(path);
    }
  }

  syncDirectory(directory: string): void {
    this.#opening(() => syncDirectoryNames(directory));
  }

  #opening<T>(open: () => T): T {
    return this.#spare === null ? open() : this.#spare.use(open);
  }
}
