/** The log of a bare node. A thread writes the batches to one zero-filled circular file and syncs it. */
import { fdatasyncSync, openSync, writeSync } from "node:fs";
import { isMainThread, parentPort, Worker, workerData } from "node:worker_threads";

/** The size of the file and of the ring buffer that mirrors it. Far more than the benchmark has in flight. */
const LOG_BYTES = 16 * 1024 * 1024;
const ZERO_BYTES = 4096;

interface Shared {
  readonly path: string;
  readonly bytes: Uint8Array;
  /** One word: the bytes appended so far, modulo 2^32. */
  readonly end: Int32Array;
}

export class BareLog {
  readonly #shared: Shared;
  readonly #thread: Worker;
  /** The end offsets of the batches that are not durable yet. */
  readonly #ends: number[] = [];
  #end = 0;
  #flushedEnd = 0;
  #durableCount = 0;

  /** `onDurable` gets the total number of durable batches. */
  constructor(path: string, onDurable: (count: number) => void) {
    const bytes = new Uint8Array(new SharedArrayBuffer(LOG_BYTES));
    this.#shared = { path, bytes, end: new Int32Array(new SharedArrayBuffer(4)) };
    this.#thread = new Worker(new URL(import.meta.url), { workerData: this.#shared });
    this.#thread.on("message", (end: number) => {
      this.#durableCount += this.#ends.splice(0, this.#ends.indexOf(end) + 1).length;
      onDurable(this.#durableCount);
    });
  }

  append(batch: Uint8Array): void {
    const { bytes, end } = this.#shared;
    const at = this.#end & (LOG_BYTES - 1);
    const fitting = LOG_BYTES - at;
    if (batch.length <= fitting) bytes.set(batch, at);
    else {
      bytes.set(batch.subarray(0, fitting), at);
      bytes.set(batch.subarray(fitting));
    }
    this.#end = (this.#end + batch.length) | 0;
    this.#ends.push(this.#end);
    Atomics.store(end, 0, this.#end);
  }

  /** Wakes the thread to write the appended batches. */
  flush(): void {
    if (this.#flushedEnd === this.#end) return;
    this.#flushedEnd = this.#end;
    Atomics.notify(this.#shared.end, 0);
  }

  async close(): Promise<void> {
    await this.#thread.terminate();
  }
}

/** Runs until the thread is terminated. */
function keepWriting({ path, bytes, end }: Shared): void {
  const file = openSync(path, "w", 0o600);
  const zeros = new Uint8Array(ZERO_BYTES);
  for (let at = 0; at < LOG_BYTES; at += ZERO_BYTES) writeSync(file, zeros);
  fdatasyncSync(file);
  for (let written = 0; ;) {
    Atomics.wait(end, 0, written);
    const until = Atomics.load(end, 0);
    // The wake-up may be for bytes that the previous round has already written.
    if (until === written) continue;
    while (written !== until) {
      const at = written & (LOG_BYTES - 1);
      const length = Math.min((until - written) | 0, LOG_BYTES - at);
      written = (written + writeSync(file, bytes, at, length, at)) | 0;
    }
    fdatasyncSync(file);
    // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a port has no origin
    parentPort?.postMessage(written);
  }
}

if (!isMainThread) keepWriting(workerData);
