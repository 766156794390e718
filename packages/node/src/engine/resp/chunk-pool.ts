/**
 * Buffers for answers, lent out and given back, so that answering does not allocate. Sizes are powers of two; a few
 * of each size are kept, and what is too large to be worth keeping is left to the collector.
 */

/**
 * Bytes of the smallest chunk: answers of ordinary size. When a batch of writes is applied every client that waits for
 * one holds a chunk at the same time, so it has to be small: hundreds of large ones would not stay in the processor's
 * cache, nor in the pool.
 */
export const CHUNK_BYTES_MIN: number = 1024;
/** Bytes of the largest chunk that is kept. */
const CHUNK_BYTES_KEPT_MAX = 1024 * 1024;
/** Bytes kept per size. */
const KEPT_BYTES_PER_SIZE = 2 * 1024 * 1024;

/** Memory with its views. To make one, or only to ask a Buffer for its memory, takes longer than to write a short answer. */
export class Chunk {
  readonly bytes: Buffer;
  readonly words: DataView;
  readonly #memory: ArrayBufferLike;
  #front: Buffer;

  constructor(memory: ArrayBufferLike) {
    this.#memory = memory;
    this.bytes = Buffer.from(memory);
    this.words = new DataView(memory);
    this.#front = this.bytes;
  }

  /** Its first bytes. An answer is often as long as the one before it. */
  front(length: number): Buffer {
    if (this.#front.length !== length) this.#front = Buffer.from(this.#memory, 0, length);
    return this.#front;
  }
}

export class ChunkPool {
  /** By the number of doublings. */
  readonly #free: Chunk[][] = Array.from({ length: doublings(CHUNK_BYTES_KEPT_MAX) + 1 }, () => []);

  /** A chunk of at least `bytes` bytes with old contents. */
  acquire(bytes: number): Chunk {
    const count = doublings(bytes);
    const kept = count < this.#free.length ? this.#free[count].pop() : undefined;
    return kept ?? new Chunk(Buffer.allocUnsafeSlow(CHUNK_BYTES_MIN * 2 ** count).buffer);
  }

  /** Takes back a chunk once nobody reads it any more. */
  takeBack(chunk: Chunk): void {
    const size = chunk.bytes.length;
    if (size > CHUNK_BYTES_KEPT_MAX) return;
    const free = this.#free[doublings(size)];
    if ((free.length + 1) * size <= KEPT_BYTES_PER_SIZE) free.push(chunk);
  }

  /** The same for a view that starts where its memory does, if that has the size of a chunk. */
  release({ buffer, byteOffset }: Buffer): void {
    const size = buffer.byteLength;
    if (byteOffset !== 0 || size !== CHUNK_BYTES_MIN * 2 ** doublings(size)) return;
    this.takeBack(new Chunk(buffer));
  }

  /** Bytes waiting to be lent. */
  get freeBytes(): number {
    return this.#free.flat().reduce((total, chunk) => total + chunk.bytes.length, 0);
  }
}

/** How often the smallest chunk has to be doubled to hold so many. */
function doublings(bytes: number): number {
  let count = 0;
  for (let size = CHUNK_BYTES_MIN; size < bytes; size *= 2) count += 1;
  return count;
}
