/**
 * Queues records and writes them to the audit files in order, in batches. A failed write is retried with the same records at the same
 * offset, which overwrites any partial line that a full disk left behind.
 */
import type { ChainHead } from "../audit-log-view.ts";
import type { SealedRecord } from "../chain.ts";
import { Backoff, nextBatch } from "../delivery.ts";
import { BATCH_RECORDS_MAX } from "../limits.ts";
import type { AuditFile, AuditFileSystem } from "./audit-file-system.ts";
import { fileName, auditFiles } from "./file-names.ts";
import { auditEvent, auditFailure } from "../events.ts";
import type { AuditEvent } from "../audit-trail.ts";
import type { ServerLogger } from "../../../platform/logging/server-logger.ts";
import type { AuditClock } from "../clock.ts";
import type { AuditSettings } from "../../../config/table/audit-settings.ts";

export interface FileSinkParts {
  readonly settings: AuditSettings;
  /** The directory of the audit files: `audit` in the node's data directory. */
  readonly directory: string;
  readonly clock: AuditClock;
  readonly fileSystem: AuditFileSystem;
  readonly logger: Pick<ServerLogger, "warn" | "error">;
}

interface OpenFile {
  readonly handle: AuditFile;
  readonly name: string;
  sizeBytes: number;
  /** A sync has failed. A later sync could report success even though the earlier data is lost. */
  isSuspect: boolean;
}

export class FileSink {
  readonly #parts: FileSinkParts;
  readonly #record: (event: AuditEvent) => void;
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

  /** `record` receives the events about the files themselves. */
  constructor(parts: FileSinkParts, record: (event: AuditEvent) => void) {
    this.#parts = parts;
    this.#record = record;
    this.#backoff = new Backoff(parts.clock);
  }

  /** Continues appending to a file from the previous process. */
  async resume(
    file: { readonly name: string; readonly sizeBytes: number },
    head: ChainHead,
  ): Promise<void> {
    const { directory, fileSystem } = this.#parts;
    const handle = await fileSystem.open(`${directory}/${file.name}`, "readWrite");
    this.#file = { handle, ...file, isSuspect: false };
    this.#written = head;
  }

  get queuedRecords(): number {
    return this.#queue.length;
  }

  enqueue(record: SealedRecord): void {
    this.#queue.push(record);
    this.queuedBytes += record.line.length;
    if (!this.#pumping) void this.#drain();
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
    const cancel = this.#parts.clock.after(timeoutMs, timeIsUp.resolve);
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

  async #drain(): Promise<void> {
    this.#pumping = true;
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
    const freeBytes = this.#parts.settings.auditFileBytes - file.sizeBytes;
    const batch = nextBatch(this.#queue, BATCH_RECORDS_MAX, freeBytes);
    const bytes = Buffer.concat(batch.map(({ line }) => line));
    await file.handle.write(bytes, file.sizeBytes);
    file.sizeBytes += bytes.length;
    this.#queue.splice(0, batch.length);
    this.queuedBytes -= bytes.length;
    this.records += batch.length;
    const last = batch.at(-1)!;
    this.#written = { sequence: last.record.sequence, hash: last.hash };
    if (this.#parts.settings.auditFsync === "always") await this.#syncFile(file);
  }

  async #fileFor(first: SealedRecord): Promise<OpenFile> {
    const file = this.#file;
    const hasRoom =
      file !== null &&
      (file.sizeBytes === 0 ||
        file.sizeBytes + first.line.length <= this.#parts.settings.auditFileBytes);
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
    const { directory } = this.#parts;
    const name = fileName(sequence);
    let handle: AuditFile;
    try {
      handle = await this.#parts.fileSystem.open(`${directory}/${name}`, "create");
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
      handle = await this.#openEmpty(`${directory}/${name}`);
    }
    try {
      await this.#parts.fileSystem.syncDirectory(directory);
    } catch (error) {
      await handle.close();
      throw error;
    }
    return { handle, name, sizeBytes: 0, isSuspect: false };
  }

  /** Reuses an empty file left by a failed attempt. A file with contents came from elsewhere and is refused. */
  async #openEmpty(path: string): Promise<AuditFile> {
    const handle = await this.#parts.fileSystem.open(path, "readWrite");
    const size = await handle.sizeBytes();
    if (size === 0) return handle;
    await handle.close();
    throw new Error(`${path} is in the way: it has ${size} bytes that this node did not write`);
  }

  async #retain(): Promise<void> {
    const { directory, settings } = this.#parts;
    const files = auditFiles(await this.#parts.fileSystem.list(directory));
    for (const { name } of files.slice(0, Math.max(0, files.length - settings.auditKeepFiles))) {
      if (name === this.#file?.name) continue;
      await this.#parts.fileSystem.remove(`${directory}/${name}`);
      const reason = `${name} was removed: audit-keep-files`;
      this.#record({ ...auditEvent("audit", "audit.file.removed", "info"), reason });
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
    this.#parts.logger.error({ file: file.name }, "an audit file was changed from outside");
    const reason = `${file.name} was removed, replaced or truncated by another process; a new file was started`;
    this.#record(auditFailure("audit.file.tampered", "alert", reason));
  }

  #fail(error: Error): void {
    this.failures++;
    const isFirst = this.failure === null;
    this.failure = error;
    if (!isFirst) return;
    this.#parts.logger.error({ err: error }, "the audit log cannot be written");
    this.#record(auditFailure("audit.file.failed", "alert", error.message));
  }

  #succeed(): void {
    if (this.failure === null) return;
    this.failure = null;
    this.#record(auditEvent("audit", "audit.file.recovered", "notice"));
  }
}
