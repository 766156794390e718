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
import type { SpareDescriptors } from "./spare-descriptors.ts";
import { DirectAppender, directBlockBytes, mayBeSparse, sizeIfSparse } from "./sparse-file.ts";

const fileMode = 0o600;

/** Zeros are written in pieces of this size. */
const zeroBlockBytes = 1024 * 1024;
let zeroBlock: Uint8Array | null = null;

type Opening = <T>(open: () => T) => T;

class NodeFileHandle implements FileHandle {
  readonly #descriptor: number;
  readonly #path: string;
  readonly #opening: Opening;
  /** Null when the file has no holes; undefined until the first append. */
  #direct: DirectAppender | null | undefined;

  constructor(descriptor: number, path: string, opening: Opening) {
    this.#descriptor = descriptor;
    this.#path = path;
    this.#opening = opening;
  }

  write(bytes: Uint8Array, position: number): void {
    // The kernel may write less than asked (a signal, a nearly full disk): go on until all is written or it says why not.
    let done = 0;
    while (done < bytes.length) {
      done += writeSync(this.#descriptor, bytes, done, bytes.length - done, position + done);
    }
  }

  append(bytes: Uint8Array, position: number): void {
    if (this.#direct === undefined) {
      const sizeBytes = sizeIfSparse(this.#descriptor);
      this.#direct =
        sizeBytes === null ? null : this.#opening(() => DirectAppender.open(this.#path, sizeBytes));
    }
    if (this.#direct === null) {
      this.write(bytes, position);
      return;
    }
    // The first block is never written as a whole, because `rewrapFile` may be changing the key in it.
    const headBytes = Math.max(0, directBlockBytes - position);
    this.write(bytes.subarray(0, headBytes), position);
    if (headBytes < bytes.length) {
      this.#direct.append(bytes.subarray(headBytes), position + headBytes);
    }
  }

  extendSparsely(sizeBytes: number): boolean {
    const isSafe =
      this.sizeBytes() >= directBlockBytes &&
      this.#opening(() => mayBeSparse(this.#path, sizeBytes));
    if (isSafe) {
      this.truncate(sizeBytes);
    }
    return isSafe;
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
      // One call per step and no loop until complete: after a short write the next step starts at the new size.
      position += writeSync(this.#descriptor, zeroBlock, 0, length, position);
    }
  }

  truncate(sizeBytes: number): void {
    ftruncateSync(this.#descriptor, sizeBytes);
  }

  sizeBytes(): number {
    return fstatSync(this.#descriptor).size;
  }

  close(): void {
    this.#direct?.close();
    closeSync(this.#descriptor);
  }
}

export class NodeFileSystem implements FileSystem {
  readonly #spare: SpareDescriptors | null;
  readonly #removal: GradualRemoval | null;

  /** `spare`: open files for the day on which there are no others. `removal`: takes over the room of removed files. */
  constructor(spare: SpareDescriptors | null = null, removal: GradualRemoval | null = null) {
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
      path,
      (open) => this.#opening(open),
    );
  }

  exists(path: string): boolean {
    try {
      // A link to nothing is there, too: who takes it for absence would make anew what somebody keeps elsewhere.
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
