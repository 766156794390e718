/**
 * Writes lines to a descriptor that may fail or block, such as a file on a full disk or a pipe that is not read. That
 * must never stop or stall a node, so such lines are dropped and counted. A notice reports the count once the output
 * works again.
 *
 *   write ──▶ queue ──▶ descriptor      write error or full queue: the line is dropped
 *                           ▲            └── once a second: notice of dropped lines ──▶ queue
 *                           pipes, terminals: synchronous, retried on EAGAIN
 *                           files: in the thread pool, because the disk may hang
 */
import { fstatSync, writeSync, writev } from "node:fs";

export interface LostLines {
  readonly count: number;
  /** Why the first line was dropped. */
  readonly reason: string;
}

/** Further lines are dropped while the queue is full. */
export const LINE_QUEUE_BYTES_MAX: number = 1024 ** 2;
const TRY_AGAIN_MS = 20;
const REPORT_INTERVAL_MS = 1000;
const NEWLINE = Buffer.from("\n");
/** The batch size of one `writev`. Systems allow 1024. */
const BATCH_CHUNKS_MAX = 512;

interface Chunk {
  readonly bytes: Buffer;
  /** The number of bytes already written. */
  at: number;
  readonly done: (error: Error | null) => void;
}

let lostInProcess = 0;

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/** The total for all outputs since the process started. */
export function lostLogLines(): number {
  return lostInProcess;
}

export class LineOutput {
  readonly #descriptor: number;
  readonly #isFile: boolean;
  /** The number of chunks at the head of the queue that the thread pool is writing. */
  #chunksInPool = 0;
  #isOver = false;
  /** Formats the notice of dropped lines. The logger replaces it to match its own format. */
  describeLost: (lost: LostLines) => string = ({ count, reason }) =>
    `${count} lines could not be written here: ${reason}\n`;
  #queue: Chunk[] = [];
  #queuedBytes = 0;
  #lost: LostLines | null = null;
  /** The last chunk was written partly, so the next write starts with a newline. */
  #isTorn = false;

  /** A pipe or socket must be non-blocking, or a slow reader would stall the thread. */
  constructor(descriptor: number) {
    this.#descriptor = descriptor;
    // A non-bigint stat overwrites a buffer that Node's module loader reads. After a stat of a pipe, the loader stops
    // following links.
    this.#isFile = fstatSync(descriptor, { bigint: true }).isFile();
  }

  /** `text` is one or more complete lines. */
  write(text: string): void {
    this.#add(Buffer.from(text), (error) => {
      if (error !== null) this.#lose(error);
    });
  }

  /** Rejects if the write fails. The caller keeps the data, so it does not count as dropped. */
  deliver(bytes: Buffer): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#add(bytes, (error) => (error === null ? resolve() : reject(error)));
    });
  }

  /** Waits until the queue is empty, for at most `timeoutMs`. */
  async flush(timeoutMs: number): Promise<void> {
    const deadlineMs = performance.now() + timeoutMs;
    while (this.#queue.length > 0 && performance.now() < deadlineMs) await pause(1);
  }

  /** Synchronously writes as much of the queue as the descriptor accepts. For a process that exits without `flush`. */
  finish(): void {
    this.#isOver = true;
    // The process waits for the thread pool to write these.
    this.#queue.splice(0, this.#chunksInPool);
    this.#writeQueue();
  }

  #add(bytes: Buffer, done: Chunk["done"]): void {
    if (this.#queuedBytes + bytes.length > LINE_QUEUE_BYTES_MAX && this.#queue.length > 0) {
      return done(new Error(`the output is blocked, and ${this.#queuedBytes} bytes are queued`));
    }
    this.#queue.push({ bytes, at: 0, done });
    this.#queuedBytes += bytes.length;
    if (this.#isFile) this.#writeInPool();
    else if (this.#queue.length === 1) this.#work();
  }

  readonly #work = (): void => {
    if (!this.#writeQueue()) setTimeout(this.#work, TRY_AGAIN_MS).unref();
  };

  #writeInPool(): void {
    if (this.#chunksInPool > 0 || this.#queue.length === 0) return;
    const batch = this.#queue.slice(0, BATCH_CHUNKS_MAX).map(({ bytes, at }) => bytes.subarray(at));
    this.#chunksInPool = batch.length;
    const aheadBytes = this.#isTorn ? NEWLINE.length : 0;
    if (this.#isTorn) batch.unshift(NEWLINE);
    writev(this.#descriptor, batch, (error, writtenBytes) => {
      if (this.#isOver) return;
      this.#chunksInPool = 0;
      if (error === null) this.#written(writtenBytes - aheadBytes);
      else this.#end(error);
      this.#writeInPool();
    });
  }

  /** Advances the queue by `count` written bytes. */
  #written(count: number): void {
    if (count >= 0) this.#isTorn = false;
    for (let left = count; left > 0;) {
      const [chunk] = this.#queue;
      const taken = Math.min(left, chunk.bytes.length - chunk.at);
      chunk.at += taken;
      left -= taken;
      if (chunk.at === chunk.bytes.length) this.#end(null);
    }
  }

  /** Completes the first chunk. */
  #end(error: Error | null): void {
    const chunk = this.#queue.shift()!;
    if (error !== null) this.#isTorn ||= chunk.at > 0;
    this.#queuedBytes -= chunk.bytes.length;
    chunk.done(error);
  }

  /** Returns true if the queue was emptied. */
  #writeQueue(): boolean {
    for (let [chunk] = this.#queue; chunk !== undefined; [chunk] = this.#queue) {
      const error = this.#writeChunk(chunk);
      if (error?.code === "EAGAIN") return false;
      this.#end(error);
    }
    return true;
  }

  /** Returns null if the whole chunk was written. */
  #writeChunk(chunk: Chunk): NodeJS.ErrnoException | null {
    try {
      if (this.#isTorn) {
        writeSync(this.#descriptor, NEWLINE);
        this.#isTorn = false;
      }
      while (chunk.at < chunk.bytes.length) {
        chunk.at += writeSync(this.#descriptor, chunk.bytes, chunk.at);
      }
      return null;
    } catch (error) {
      return error as NodeJS.ErrnoException;
    }
  }

  #lose({ message }: Error): void {
    lostInProcess++;
    if (this.#lost === null) setTimeout(this.#reportLost, REPORT_INTERVAL_MS).unref();
    this.#lost = { count: (this.#lost?.count ?? 0) + 1, reason: this.#lost?.reason ?? message };
  }

  readonly #reportLost = (): void => {
    const reported = this.#lost;
    if (reported === null) return;
    this.#add(Buffer.from(this.describeLost(reported)), (error) => {
      const count = (this.#lost?.count ?? 0) - (error === null ? reported.count : 0);
      this.#lost = count === 0 ? null : { ...reported, count };
      if (count > 0) setTimeout(this.#reportLost, REPORT_INTERVAL_MS).unref();
    });
  };
}
