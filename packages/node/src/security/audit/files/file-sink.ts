/**
 * Queues records and writes them to the audit files in order, in batches. A failed write is retried with the same records at the same
 * offset, which overwrites any partial line that a full disk left behind.
 */
import type { AuditSyncPolicy } from "../../../config/table/audit-settings.ts";
import type { ChainHead } from "../audit-log-view.ts";
import type { SealedRecord } from "../chain.ts";
import type { AuditClock } from "../clock.ts";
import { Backoff, nextBatch } from "../delivery.ts";
import { BATCH_RECORDS_MAX } from "../limits.ts";
import type { AuditFile, AuditFileSystem } from "./audit-file-system.ts";
import { fileName, auditFiles } from "./file-names.ts";

export interface FileSinkOptions {
  readonly directory: string;
  readonly sync: AuditSyncPolicy;
  readonly fileBytes: number;
  readonly keepFiles: number;
}

export interface FileSinkEvents {
  /** Called for the first of a series of failed writes or syncs. */
  failed(error: Error): void;
  recovered(): void;
  /** The current file was abandoned because another process removed, replaced or truncated it. */
  tampered(name: string): void;
  /** Retention deleted an old file. */
  removed(name: string): void;
}

interface OpenFile {
  readonly handle: AuditFile;
  readonly name: string;
  sizeBytes: number;
  /** A sync has failed. A later sync could report success even though the earlier data is lost. */
  isSuspect: boolean;
}

export class FileSink {
  readonly #fileSystem: AuditFileSystem;
  readonly #clock: AuditClock;
  readonly #options: FileSinkOptions;
  readonly #events: FileSinkEvents;
  readonly #queue: SealedRecord[] = [];
  queuedBytes = 0;
  #file: OpenFile | null = null;
  /** The next record begins a file. */
  #wantsNewFile = false;
  #written: ChainHead | null = null;
  /** The newest synced record. */
  durable: ChainHead | null = null;
  /** The error that currently prevents writing, or null. */
  failure: Error | null = null;
  /** Failed writes and syncs since the start. */
  failures = 0;
  /** Records written since the start. */
  records = 0;
  /** Serializes file operations. */
  #work: Promise<void> = Promise.resolve();
  #syncing: Promise<void> | null = null;
  #pumping = false;
  #closing = false;
  readonly #backoff: Backoff;

  constructor(
    parts: { readonly fileSystem: AuditFileSystem; readonly clock: AuditClock },
    options: FileSinkOptions,
    events: FileSinkEvents,
  ) {
    this.#fileSystem = parts.fileSystem;
    this.#clock = parts.clock;
    this.#backoff = new Backoff(parts.clock);
    this.#options = options;
    this.#events = events;
  }

  /** Continues appending to a file from the previous process. */
  async resume(
    file: { readonly name: string; readonly sizeBytes: number },
    head: ChainHead,
  ): Promise<void> {
    const handle = await this.#fileSystem.open(
      `${this.#options.directory}/${file.name}`,
      "readWrite",
    );
    this.#file = { handle, ...file, isSuspect: false };
    this.#written = head;
  }

  get queuedRecords(): number {
    return this.#queue.length;
  }

  enqueue(record: SealedRecord): void {
    this.#queue.push(record);
    this.queuedBytes += record.line.length;
    this.#pump();
  }

  /**
   * Syncs the file and checks that it is still in place. The promise resolves even on failure. Concurrent calls share one sync,
   * so that they do not pile up on a stalled disk.
   */
  sync(): Promise<void> {
    this.#syncing ??= this.#exclusive(() => this.#syncAndCheck()).finally(() => {
      this.#syncing = null;
    });
    return this.#syncing;
  }

  async #syncAndCheck(): Promise<void> {
    const file = this.#file;
    if (file === null) return;
    try {
      await this.#syncFile(file);
      await this.#checkFile(file);
    } catch (error) {
      this.#fail(error as Error);
    }
  }

  /** Flushes the queue for at most `timeoutMs`, and resolves with the number of unwritten records. */
  async close(timeoutMs: number): Promise<number> {
    this.#closing = true;
    const timeIsUp = Promise.withResolvers<void>();
    const cancel = this.#clock.after(timeoutMs, timeIsUp.resolve);
    this.#backoff.wake();
    await Promise.race([this.#drained(), timeIsUp.promise]);
    cancel();
    const left = this.#queue.length;
    this.#queue.length = 0;
    this.#backoff.wake();
    await Promise.race([this.#closeFile(), timeIsUp.promise]);
    return left;
  }

  async #drained(): Promise<void> {
    while (this.#queue.length > 0 && this.#pumping) await this.#exclusive(() => Promise.resolve());
  }

  #closeFile(): Promise<void> {
    return this.#exclusive(async () => {
      if (this.#file !== null) await this.#leave(this.#file);
    });
  }

  #exclusive(work: () => Promise<void>): Promise<void> {
    const done = this.#work.then(work);
    // Only the caller receives the error. The next operation just waits for completion.
    this.#work = done.catch(() => undefined);
    return done;
  }

  #pump(): void {
    if (this.#pumping) return;
    this.#pumping = true;
    void this.#drain();
  }

  async #drain(): Promise<void> {
    this.#backoff.reset();
    while (this.#queue.length > 0) {
      try {
        await this.#exclusive(() => this.#writeBatch());
        this.#succeed();
        this.#backoff.reset();
      } catch (error) {
        this.#fail(error as Error);
        if (this.#closing) break;
        await this.#backoff.pause();
      }
    }
    // This must run in the same tick as the queue check, so that a later record starts a new drain.
    this.#pumping = false;
  }

  async #writeBatch(): Promise<void> {
    const first = this.#queue[0];
    if (first === undefined) return;
    const file = await this.#fileFor(first);
    const freeBytes = this.#options.fileBytes - file.sizeBytes;
    const batch = nextBatch(this.#queue, BATCH_RECORDS_MAX, freeBytes);
    const bytes = Buffer.concat(batch.map(({ line }) => line));
    await file.handle.write(bytes, file.sizeBytes);
    file.sizeBytes += bytes.length;
    this.#queue.splice(0, batch.length);
    this.queuedBytes -= bytes.length;
    this.records += batch.length;
    const last = batch.at(-1)!;
    this.#written = { sequence: last.record.sequence, hash: last.hash };
    if (this.#options.sync === "always") await this.#syncFile(file);
  }

  async #fileFor(first: SealedRecord): Promise<OpenFile> {
    const file = this.#file;
    const hasRoom =
      file !== null &&
      (file.sizeBytes === 0 || file.sizeBytes + first.line.length <= this.#options.fileBytes);
    if (file !== null && hasRoom && !this.#wantsNewFile) return file;
    if (file !== null) await this.#leave(file);
    const next = await this.#open(first.record.sequence);
    this.#file = next;
    this.#wantsNewFile = false;
    await this.#retain();
    return next;
  }

  async #leave(file: OpenFile): Promise<void> {
    this.#file = null;
    try {
      await this.#syncFile(file);
    } catch (error) {
      this.#fail(error as Error);
    } finally {
      await file.handle.close();
    }
  }

  async #open(sequence: number): Promise<OpenFile> {
    const { directory } = this.#options;
    const name = fileName(sequence);
    let handle: AuditFile;
    try {
      handle = await this.#fileSystem.open(`${directory}/${name}`, "create");
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
      handle = await this.#openEmpty(`${directory}/${name}`);
    }
    try {
      await this.#fileSystem.syncDirectory(directory);
    } catch (error) {
      await handle.close();
      throw error;
    }
    return { handle, name, sizeBytes: 0, isSuspect: false };
  }

  /** Reuses an empty file left by a failed attempt. A file with contents came from elsewhere and is refused. */
  async #openEmpty(path: string): Promise<AuditFile> {
    const handle = await this.#fileSystem.open(path, "readWrite");
    const size = await handle.sizeBytes();
    if (size === 0) return handle;
    await handle.close();
    throw new Error(`${path} is in the way: it has ${size} bytes that this node did not write`);
  }

  async #retain(): Promise<void> {
    const { directory, keepFiles } = this.#options;
    const files = auditFiles(await this.#fileSystem.list(directory));
    for (const { name } of files.slice(0, Math.max(0, files.length - keepFiles))) {
      if (name === this.#file?.name) continue;
      await this.#fileSystem.remove(`${directory}/${name}`);
      this.#events.removed(name);
    }
  }

  async #syncFile(file: OpenFile): Promise<void> {
    const written = this.#written;
    if (written === null || written.sequence === this.durable?.sequence || file.isSuspect) return;
    try {
      await file.handle.sync();
    } catch (error) {
      // After a failed sync the file's contents are undefined, so later records go to a new file.
      file.isSuspect = true;
      this.#wantsNewFile = true;
      throw error;
    }
    this.durable = written;
  }

  async #checkFile(file: OpenFile): Promise<void> {
    if (this.#wantsNewFile) return;
    // A failed write can leave the file longer than expected, but only another process can make it shorter.
    const isWhole = (await file.handle.sizeBytes()) >= file.sizeBytes;
    if (isWhole && (await file.handle.isInPlace())) return;
    this.#wantsNewFile = true;
    this.#events.tampered(file.name);
  }

  #fail(error: Error): void {
    this.failures++;
    const isFirst = this.failure === null;
    this.failure = error;
    if (isFirst) this.#events.failed(error);
  }

  #succeed(): void {
    if (this.failure === null) return;
    this.failure = null;
    this.#events.recovered();
  }
}
