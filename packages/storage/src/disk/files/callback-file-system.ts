/**
 * Asynchronous file access for snapshots. They are large and must not block the main thread, but their latency does not matter, so
 * production uses the thread pool. The simulator runs the same store on its virtual disk.
 */
import { close, closeSync, constants, fsync, open, read, readdir, rename, write } from "node:fs";
import { callbackify } from "node:util";
import type { FileHandle, FileSystem } from "./file-system.ts";
import { removeGradually } from "./gradual-removal.ts";
import { openFlags, fileMode } from "./node-file-system.ts";

export type Done = (error: Error | null) => void;
export type Opened = (error: Error | null, file: CallbackFile | null) => void;
type Counted = (error: Error | null, count: number) => void;

type Listed = (error: Error | null, names: readonly string[]) => void;

export interface CallbackFile {
  /** Writes all of `bytes` (no short writes). */
  write(bytes: Uint8Array, position: number, done: Done): void;
  /** Reads up to `into.length` bytes; fewer only at the end of the file. */
  read(into: Uint8Array, position: number, done: Counted): void;
  sync(done: Done): void;
  close(done: Done): void;
  /** Blocks, and throws system errors. */
  closeSync(): void;
}

export interface CallbackFileSystem {
  /** `create` fails when the file (or a symbolic link) exists. */
  open(path: string, mode: "create" | "read", done: Opened): void;
  /** Names in a directory, sorted. */
  list(directory: string, done: Listed): void;
  rename(from: string, to: string, done: Done): void;
  remove(path: string, done: Done): void;
  syncDirectory(directory: string, done: Done): void;
}

function nodeCallbackFile(descriptor: number): CallbackFile {
  const file: CallbackFile = {
    write: (bytes, position, done) =>
      write(descriptor, bytes, 0, bytes.length, position, (error, count) => {
        if (error !== null || count === bytes.length) done(error);
        else file.write(bytes.subarray(count), position + count, done);
      }),
    read: (into, position, done) =>
      read(descriptor, into, 0, into.length, position, (error, count) => {
        if (error !== null || count === 0 || count === into.length) return done(error, count);
        const onRest: Counted = (restError, restCount) => done(restError, count + restCount);
        file.read(into.subarray(count), position + count, onRest);
      }),
    sync: (done) => fsync(descriptor, done),
    close: (done) => close(descriptor, (error) => done(error ?? null)),
    closeSync: () => closeSync(descriptor),
  };
  return file;
}

/** The implementation on the real file system. */
export class NodeCallbackFileSystem implements CallbackFileSystem {
  open(path: string, mode: "create" | "read", done: Opened): void {
    open(path, openFlags[mode], fileMode, (error, descriptor) =>
      done(error, error === null ? nodeCallbackFile(descriptor) : null),
    );
  }

  list(directory: string, done: Listed): void {
    readdir(directory, (error, names) => done(error, error === null ? names.toSorted() : []));
  }

  rename(from: string, to: string, done: Done): void {
    rename(from, to, done);
  }

  remove(path: string, done: Done): void {
    callbackify(removeGradually)(path, done);
  }

  syncDirectory(directory: string, done: Done): void {
    open(directory, constants.O_RDONLY | constants.O_DIRECTORY, (openError, descriptor) => {
      if (openError !== null) {
        done(openError);
        return;
      }
      fsync(descriptor, (syncError) => {
        close(descriptor, (closeError) => done(syncError ?? closeError ?? null));
      });
    });
  }
}

/** Adapts a synchronous file system. `schedule` decides when each step runs, so that a crash can fall between any two. */
export class ScheduledFileSystem implements CallbackFileSystem {
  readonly #fileSystem: FileSystem;
  readonly #schedule: (run: () => void) => void;

  constructor(fileSystem: FileSystem, schedule: (run: () => void) => void) {
    this.#fileSystem = fileSystem;
    this.#schedule = schedule;
  }

  open(path: string, mode: "create" | "read", done: Opened): void {
    this.#step(() => this.#file(this.#fileSystem.open(path, mode)), done, null);
  }

  list(directory: string, done: Listed): void {
    this.#step(() => this.#fileSystem.list(directory), done, []);
  }

  rename(from: string, to: string, done: Done): void {
    this.#step(() => this.#fileSystem.rename(from, to), done);
  }

  remove(path: string, done: Done): void {
    this.#step(() => this.#fileSystem.remove(path), done);
  }

  syncDirectory(directory: string, done: Done): void {
    this.#step(() => this.#fileSystem.syncDirectory(directory), done);
  }

  #file(handle: FileHandle): CallbackFile {
    return {
      write: (bytes, position, done) => this.#step(() => handle.write(bytes, position), done),
      read: (into, position, done) => this.#step(() => handle.read(into, position), done, 0),
      sync: (done) => this.#step(() => handle.sync(), done),
      close: (done) => this.#step(() => handle.close(), done),
      closeSync: () => handle.close(),
    };
  }

  /** `failed` is the result that accompanies an error. */
  #step<T>(action: () => T, done: (error: Error | null, result: T) => void, failed?: T): void {
    this.#schedule(() => {
      let result: T;
      try {
        result = action();
      } catch (error) {
        done(error instanceof Error ? error : new Error(String(error)), failed as T);
        return;
      }
      done(null, result);
    });
  }
}
