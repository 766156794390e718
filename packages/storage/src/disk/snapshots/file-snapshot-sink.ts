/** Writes one snapshot sequentially to a temporary file. A commit adds the trailer, then does fsync, rename and directory fsync. */
import type { Done, CallbackFile, CallbackFileSystem } from "../files/callback-file-system.ts";
import { StorageError } from "../errors.ts";
import type { SnapshotSink } from "../ports.ts";
import { BlockWriter, type ReadableBody } from "./snapshot-blocks.ts";
import {
  encodeSnapshotEnd,
  snapshotBodyBytesMax,
  type SnapshotStart,
} from "../formats/snapshot-format.ts";

/**
 * The file is synced each time it grows by this much. A log sync waits for all earlier writes to the device, so a single final sync
 * would stall the log for the whole snapshot.
 */
export const snapshotSyncBytes = 4 * 1024 * 1024;

/** The snapshot's paths and encoded header. */
export interface SinkTarget {
  readonly directory: string;
  readonly temporaryPath: string;
  readonly path: string;
  readonly start: SnapshotStart;
}

export interface FinishedBody extends ReadableBody {
  readonly bodyBytes: number;
}

/** Notifications from a sink to its store. */
export interface SinkEvents {
  /** The file is about to be renamed to its final name, replacing any file with that name. */
  onReplacing(): void;
  /** The commit has ended. `body` is null if it failed, in which case `onReplacing` may not have been called. */
  onReplaced(body: FinishedBody | null): void;
  /** The snapshot was aborted, or the result of its commit is about to be reported. */
  onEnded(): void;
}

type Step = (file: CallbackFile, done: Done) => void;

const sync: Step = (file, done) => file.sync(done);

export class FileSnapshotSink implements SnapshotSink {
  readonly #files: CallbackFileSystem;
  readonly #target: SinkTarget;
  readonly #events: SinkEvents;
  readonly #blocks: BlockWriter;
  /** Steps run one after the other. */
  readonly #steps: { readonly step: Step; readonly done: Done }[] = [];
  #running = true;
  #file: CallbackFile | null = null;
  #position = 0;
  #unsyncedBytes = 0;
  #bodyBytes = 0;
  #error: Error | null = null;
  #ended = false;

  constructor(files: CallbackFileSystem, target: SinkTarget, events: SinkEvents) {
    this.#files = files;
    this.#target = target;
    this.#events = events;
    this.#blocks = new BlockWriter(target.start.cipher);
    files.open(target.temporaryPath, "create", (error, file) => {
      this.#file = file;
      this.#error ??= error;
      this.#runNext();
    });
    this.#append(target.start.bytes, () => undefined);
  }

  get writtenBytes(): number {
    return this.#bodyBytes;
  }

  write(bytes: Uint8Array, onWritten: Done): void {
    this.#checkOpen();
    if (this.#bodyBytes + bytes.length > snapshotBodyBytesMax) {
      this.#error ??= new StorageError(
        "limitExceeded",
        `A snapshot may have at most ${snapshotBodyBytesMax} bytes`,
      );
    }
    this.#bodyBytes += bytes.length;
    this.#append(this.#blocks.add(bytes), onWritten);
    this.#unsyncedBytes += bytes.length;
    if (this.#unsyncedBytes >= snapshotSyncBytes) {
      this.#unsyncedBytes = 0;
      this.#add(sync);
    }
  }

  commit(onDurable: Done): void {
    this.#checkOpen();
    this.#ended = true;
    const { start, path } = this.#target;
    const body: FinishedBody = {
      path,
      bodyAt: start.bytes.length,
      bodyBytes: this.#bodyBytes,
      blocks: this.#blocks.finish(),
      cipher: start.cipher,
    };
    const end = encodeSnapshotEnd(body.blocks, { bodyBytes: this.#bodyBytes, start });
    this.#append(end, () => undefined);
    this.#add(sync);
    this.#add((file, done) => {
      this.#file = null;
      file.close(done);
    });
    this.#add((_, done) => {
      this.#events.onReplacing();
      this.#files.rename(this.#target.temporaryPath, this.#target.path, done);
    });
    this.#add(
      (_, done) => this.#files.syncDirectory(this.#target.directory, done),
      (error) => {
        this.#events.onReplaced(error === null ? body : null);
        const report = (): void => {
          this.#events.onEnded();
          onDurable(error);
        };
        if (error === null) report();
        else this.#discard(report);
      },
    );
  }

  abort(): void {
    this.#events.onEnded();
    if (!this.#ended) {
      this.#ended = true;
      this.#error ??= new StorageError("closed", "The snapshot was aborted");
      this.#add(
        (_, done) => done(null),
        () => this.#discard(() => undefined),
      );
    }
  }

  #checkOpen(): void {
    if (this.#ended) {
      throw new StorageError("closed", "The snapshot was already finished");
    }
  }

  #append(bytes: Uint8Array, done: Done): void {
    const position = this.#position;
    this.#position += bytes.length;
    this.#add((file, stepDone) => file.write(bytes, position, stepDone), done);
  }

  /** After an error, later steps are skipped and report that error. */
  #add(step: Step, done: Done = () => undefined): void {
    this.#steps.push({ step, done });
    if (!this.#running) {
      this.#running = true;
      this.#runNext();
    }
  }

  #runNext(): void {
    const next = this.#steps.shift();
    if (next === undefined) {
      this.#running = false;
      return;
    }
    const finish: Done = (error) => {
      this.#error ??= error;
      next.done(this.#error);
      this.#runNext();
    };
    if (this.#error === null) {
      // The steps that follow the close do not use the file.
      next.step(this.#file!, finish);
    } else {
      finish(null);
    }
  }

  /** Closes and removes the temporary file. If the removal fails, the next start removes it. */
  #discard(done: () => void): void {
    const remove = (): void => {
      this.#files.remove(this.#target.temporaryPath, done);
    };
    if (this.#file === null) {
      remove();
    } else {
      this.#file.close(remove);
      this.#file = null;
    }
  }
}
