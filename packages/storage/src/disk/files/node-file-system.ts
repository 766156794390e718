/** The `FileSystem` port on the real disk: synchronous node:fs calls, for the log's worker thread and for boot. */
import {
  closeSync,
  constants,
  fdatasyncSync,
  fstatSync,
  ftruncateSync,
  lstatSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  unlinkSync,
  writeSync,
} from "node:fs";
import { makeDirectoryDurably, syncDirectoryNames } from "./durable-directory.ts";
import { systemErrorCode } from "../errors.ts";
import type { FileHandle, FileSystem } from "./file-system.ts";
import type { GradualRemoval } from "./gradual-removal.ts";
import type { Allocate } from "./space-allocation.ts";
import type { SpareDescriptors } from "./spare-descriptors.ts";

const fileMode = 0o600;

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
      done += writeSync(this.#descriptor, bytes, done, bytes.length - done, position + done);
    }
  }

  read(into: Uint8Array, position: number): number {
    let done = 0;
    while (done < into.length) {
      const count = readSync(this.#descriptor, into, done, into.length - done, position + done);
      if (count === 0) {
        break;
      }
      done += count;
    }
    return done;
  }

  sync(): void {
    fdatasyncSync(this.#descriptor);
  }

  reserve(sizeBytes: number): void {
    zeroBlock ??= new Uint8Array(zeroBlockBytes);
    let position = this.sizeBytes();
    while (position < sizeBytes) {
      const length = Math.min(zeroBlockBytes, sizeBytes - position);
      // After a short write, the next iteration continues from the new size.
      position += writeSync(this.#descriptor, zeroBlock, 0, length, position);
    }
  }

  allocate(startBytes: number, endBytes: number): boolean {
    return this.#allocate?.(this.#descriptor, startBytes, endBytes) ?? false;
  }

  truncate(sizeBytes: number): void {
    ftruncateSync(this.#descriptor, sizeBytes);
  }

  sizeBytes(): number {
    return fstatSync(this.#descriptor).size;
  }

  close(): void {
    closeSync(this.#descriptor);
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

  open(path: string, mode: "create" | "read" | "readWrite"): FileHandle {
    // O_NOFOLLOW: a symbolic link planted in the data directory must not make the node write somewhere else.
    const flags =
      mode === "create"
        ? constants.O_RDWR | constants.O_CREAT | constants.O_EXCL
        : mode === "read"
          ? constants.O_RDONLY
          : constants.O_RDWR;
    return new NodeFileHandle(
      this.#opening(() => openSync(path, flags | constants.O_NOFOLLOW, fileMode)),
      this.#allocate,
    );
  }

  exists(path: string): boolean {
    try {
      // A dangling symbolic link counts as existing. Otherwise the caller would recreate data that the operator keeps elsewhere.
      lstatSync(path);
      return true;
    } catch (error) {
      if (systemErrorCode(error) === "ENOENT") {
        return false;
      }
      throw error;
    }
  }

  list(directory: string): string[] {
    return readdirSync(directory).toSorted();
  }

  makeDirectory(directory: string): void {
    makeDirectoryDurably(directory);
  }

  rename(from: string, to: string): void {
    renameSync(from, to);
  }

  remove(path: string): void {
    if (this.#removal === null) {
      unlinkSync(path);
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
