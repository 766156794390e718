/**
 * Lines to a descriptor that may refuse them: the volume of a log file is full, who reads a pipe has gone away or stands still.
 * None of that may end a node or hold it up, so a line that can not be written is lost. How many there were is told as soon as
 * a line can be written again, and counted for all outputs of the process.
 *
 *   write ──▶ queue ──▶ descriptor      refused, or the queue is full: lost
 *                           ▲            └── once a second: "so many lines were lost" ──▶ queue
 *                           pipes, terminals: in the same step, and again later while nobody reads
 *                           files: by another thread, as their disk may not answer
 */
import { fstatSync, writeSync, writev } from "node:fs";

export interface LostLines {
  readonly count: number;
  /** Of the first of them. */
  readonly reason: string;
}

/** What waits for a reader that is slow, or for a disk; more is lost. */
export const LINE_QUEUE_BYTES_MAX: number = 1024 ** 2;
const TRY_AGAIN_MS = 20;
const TELL_INTERVAL_MS = 1000;
const NEWLINE = Buffer.from("\n");
/** Chunks that one call takes; systems allow 1024. */
const BATCH_CHUNKS_MAX = 512;

interface Chunk {
  readonly bytes: Buffer;
  /** So much of it is written. */
  at: number;
  readonly done: (error: Error | null) => void;
}

let lostInProcess = 0;

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/** Since the process was started, of all its outputs. */
export function lostLogLines(): number {
  return lostInProcess;
}

export class LineOutput {
  readonly #descriptor: number;
  readonly #isFile: boolean;
  /** So many chunks at the head of the queue are being written by another thread. */
  #chunksAside = 0;
  #isOver = false;
  /** The line that tells of lost ones, made as those who read this output expect it. */
  describeLost: (lost: LostLines) => string = ({ count, reason }) =>
    `${count} lines could not be written here: ${reason}\n`;
  #queue: Chunk[] = [];
  #queuedBytes = 0;
  #lost: LostLines | null = null;
  /** The last chunk was cut: what follows begins a new line. */
  #isTorn = false;

  /** `descriptor`: a pipe or socket must not block, or the whole thread waits for who reads it. */
  constructor(descriptor: number) {
    this.#descriptor = descriptor;
    // Node.js keeps the result of a plain stat where its module loader looks: after one of a pipe, that follows no more links.
    this.#isFile = fstatSync(descriptor, { bigint: true }).isFile();
  }

  /** One line or more, each with its end. */
  write(text: string): void {
    this.#add(Buffer.from(text), (error) => {
      if (error !== null) this.#lose(error);
    });
  }

  /** Rejects when it could not be written: it is still the caller's then, and does not count as lost. */
  deliver(bytes: Buffer): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#add(bytes, (error) => (error === null ? resolve() : reject(error)));
    });
  }

  /** Waits until nothing is queued any more; not for longer than `timeoutMs`. */
  async flush(timeoutMs: number): Promise<void> {
    const deadlineMs = performance.now() + timeoutMs;
    while (this.#queue.length > 0 && performance.now() < deadlineMs) await pause(1);
  }

  /** Writes what is queued, as far as it is taken at once. For the last moment of a process that did not come to `flush`. */
  finish(): void {
    this.#isOver = true;
    // The process waits for the thread that has them.
    this.#queue.splice(0, this.#chunksAside);
    this.#writeQueue();
  }

  #add(bytes: Buffer, done: Chunk["done"]): void {
    if (this.#queuedBytes + bytes.length > LINE_QUEUE_BYTES_MAX && this.#queue.length > 0) {
      return done(new Error(`the output is blocked, and ${this.#queuedBytes} bytes are queued`));
    }
    this.#queue.push({ bytes, at: 0, done });
    this.#queuedBytes += bytes.length;
    if (this.#isFile) this.#writeAside();
    else if (this.#queue.length === 1) this.#work();
  }

  readonly #work = (): void => {
    if (!this.#writeQueue()) setTimeout(this.#work, TRY_AGAIN_MS).unref();
  };

  #writeAside(): void {
    if (this.#chunksAside > 0 || this.#queue.length === 0) return;
    const batch = this.#queue.slice(0, BATCH_CHUNKS_MAX).map(({ bytes, at }) => bytes.subarray(at));
    this.#chunksAside = batch.length;
    const aheadBytes = this.#isTorn ? NEWLINE.length : 0;
    if (this.#isTorn) batch.unshift(NEWLINE);
    writev(this.#descriptor, batch, (error, writtenBytes) => {
      if (this.#isOver) return;
      this.#chunksAside = 0;
      if (error === null) this.#written(writtenBytes - aheadBytes);
      else this.#end(error);
      this.#writeAside();
    });
  }

  /** So many bytes of the queue are in the file. */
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

  /** The first chunk is done with. */
  #end(error: Error | null): void {
    const chunk = this.#queue.shift()!;
    if (error !== null) this.#isTorn ||= chunk.at > 0;
    this.#queuedBytes -= chunk.bytes.length;
    chunk.done(error);
  }

  /** True when the queue is empty. */
  #writeQueue(): boolean {
    for (let [chunk] = this.#queue; chunk !== undefined; [chunk] = this.#queue) {
      const error = this.#writeChunk(chunk);
      if (error?.code === "EAGAIN") return false;
      this.#end(error);
    }
    return true;
  }

  /** Null when all of it is written. */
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
    if (this.#lost === null) setTimeout(this.#tell, TELL_INTERVAL_MS).unref();
    this.#lost = { count: (this.#lost?.count ?? 0) + 1, reason: this.#lost?.reason ?? message };
  }

  readonly #tell = (): void => {
    const told = this.#lost;
    if (told === null) return;
    this.#add(Buffer.from(this.describeLost(told)), (error) => {
      const count = (this.#lost?.count ?? 0) - (error === null ? told.count : 0);
      this.#lost = count === 0 ? null : { ...told, count };
      if (count > 0) setTimeout(this.#tell, TELL_INTERVAL_MS).unref();
    });
  };
}
