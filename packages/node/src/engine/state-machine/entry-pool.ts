/**
 * Reuses the buffers of large log entries, because V8 runs a full collection whenever buffers have grown by 64 MB.
 *
 * A buffer has a reference count. Its holders are the pending proposal, the Raft log (which also covers apply and the log writer)
 * and every unfinished socket write. A holder that never releases is harmless: the garbage collector then frees the buffer. So only
 * the common paths release, and a refusal, a truncated log or a broken link needs no cleanup.
 */
import { BATCH_HEADER_BYTES, BatchKind, RECORD_HEADER_BYTES, asBuffer } from "./batch.ts";
import { isInternalWrite } from "./internal-writes.ts";
import { isTransaction } from "./transaction-record.ts";

/** A command of this size gets a log entry of its own, in a pooled buffer. */
export const POOLED_BYTES_MIN: number = 64 * 1024;
export const POOLED_BYTES_MAX: number = 4 * 1024 * 1024;
/** A spare buffer serves a request that is smaller by up to this factor. */
export const OVERSIZE_FACTOR_MAX = 1.25;
const PAGE_BYTES = 4096;

export class EntryPool {
  /** Shorter data is never pooled. */
  readonly bytesMin: number;
  /** Beyond this limit, the oldest spare buffers are left to the garbage collector. */
  spareBytesMax = 0;
  /**
   * The reference count of every buffer from `take`. It is 0 until `adopt` counts the first reference; a buffer that is
   * never adopted is never reused.
   */
  #references = new WeakMap<ArrayBufferLike, number>();
  /** Oldest first. */
  readonly #spare: Buffer[] = [];
  spareBytes = 0;

  constructor(bytesMin: number = POOLED_BYTES_MIN) {
    this.bytesMin = bytesMin;
  }

  /** Returns memory with undefined content. It belongs to the caller, like a new buffer, until it is adopted. */
  take(length: number): Buffer {
    if (length < this.bytesMin || length > POOLED_BYTES_MAX) return Buffer.allocUnsafeSlow(length);
    const memory = this.#takeSpare(length) ?? Buffer.allocUnsafeSlow(wholePages(length));
    this.#references.set(memory.buffer, 0);
    return memory.subarray(0, length);
  }

  /**
   * Whether a batch may be adopted: it lies in a buffer from `take` and holds a single client command. A command
   * copies the arguments that it keeps, whereas transactions and the nodes' own writes (such as changes of users or
   * members) may keep views into the buffer, which must then never be reused.
   */
  mayAdopt(batch: Uint8Array): boolean {
    if (batch.length < this.bytesMin || !this.#references.has(batch.buffer)) return false;
    const start = BATCH_HEADER_BYTES + RECORD_HEADER_BYTES;
    return (
      batch.length > start &&
      batch[1] === BatchKind.Commands &&
      asBuffer(batch).readUInt32LE(4) === 1 &&
      !isInternalWrite(batch, start, batch.length) &&
      !isTransaction(batch, start, batch.length)
    );
  }

  /**
   * Starts reference counting for a batch, with one reference, if `mayAdopt` allows it. If several batches share a
   * buffer, each one that stays in use must be adopted, or the buffer could be reused while it is still needed.
   */
  adopt(batch: Uint8Array): void {
    if (this.mayAdopt(batch)) this.#references.set(batch.buffer, this.#countOf(batch) + 1);
  }

  isPooled(data: Uint8Array): boolean {
    return this.#countOf(data) > 0;
  }

  /** Counts another reference. Returns false if the data is not pooled. */
  retain(data: Uint8Array): boolean {
    const count = this.#countOf(data);
    if (count > 0) this.#references.set(data.buffer, count + 1);
    return count > 0;
  }

  /** Ends one reference. Ignores data that is not pooled. */
  release(data: Uint8Array): void {
    const count = this.#countOf(data);
    if (count === 0) return;
    this.#references.set(data.buffer, count - 1);
    if (count === 1) this.keepSpare(Buffer.from(data.buffer));
  }

  /** Leaves all buffers to the garbage collector, including those in use. */
  clear(): void {
    this.#references = new WeakMap();
    this.#spare.length = 0;
    this.spareBytes = 0;
  }

  /** The simulator overrides this to poison the memory. */
  protected keepSpare(memory: Buffer): void {
    this.#spare.push(memory);
    this.spareBytes += memory.length;
    while (this.spareBytes > this.spareBytesMax) this.spareBytes -= this.#spare.shift()!.length;
  }

  #countOf(data: Uint8Array): number {
    return data.length < this.bytesMin ? 0 : (this.#references.get(data.buffer) ?? 0);
  }

  #takeSpare(length: number): Buffer | null {
    const lengthMax = wholePages(length * OVERSIZE_FACTOR_MAX);
    const at = this.#spare.findLastIndex(
      (spare) => spare.length >= length && spare.length <= lengthMax,
    );
    if (at < 0) return null;
    const [memory] = this.#spare.splice(at, 1);
    this.spareBytes -= memory.length;
    return memory;
  }
}

/** Pools nothing. */
export const NO_POOL: EntryPool = new EntryPool(Infinity);

function wholePages(length: number): number {
  return Math.ceil(length / PAGE_BYTES) * PAGE_BYTES;
}
