/**
 * A pool of reply buffers, so that replying does not allocate. Sizes are powers of two, and very large buffers are not
 * kept.
 */

/**
 * The smallest chunk, for ordinary replies. When a batch of writes is applied, every waiting client holds one, and
 * hundreds of large chunks would fit neither the CPU cache nor the pool.
 */
export const CHUNK_BYTES_MIN = 1024;
/** Bytes of the largest chunk that is kept. */
const CHUNK_BYTES_KEPT_MAX = 1024 * 1024;
/** Bytes kept per size. */
const KEPT_BYTES_PER_SIZE = 2 * 1024 * 1024;

/** A buffer with cached views, because creating a view takes longer than writing a short reply. */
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

  /** A view of the first bytes. It is cached, as a reply often has the length of the previous one. */
  front(length: number): Buffer {
    if (this.#front.length !== length) this.#front = Buffer.from(this.#memory, 0, length);
    return this.#front;
  }
}

export class ChunkPool {
  /** Free lists by size class. */
  readonly #free: Chunk[][] = Array.from({ length: doublings(CHUNK_BYTES_KEPT_MAX) + 1 }, () => []);

  /** Returns an uninitialized chunk of at least `bytes` bytes. */
  acquire(bytes: number): Chunk {
    const count = doublings(bytes);
    const kept = count < this.#free.length ? this.#free[count].pop() : undefined;
    return kept ?? new Chunk(Buffer.allocUnsafeSlow(CHUNK_BYTES_MIN * 2 ** count).buffer);
  }

  /** Returns a chunk to the pool. It must no longer be in use. */
  takeBack(chunk: Chunk): void {
    const size = chunk.bytes.length;
    if (size > CHUNK_BYTES_KEPT_MAX) return;
    const free = this.#free[doublings(size)];
    if ((free.length + 1) * size <= KEPT_BYTES_PER_SIZE) free.push(chunk);
  }

  /** Like `takeBack`, for a view at the start of a chunk-sized buffer. Other views are ignored. */
  release({ buffer, byteOffset }: Buffer): void {
    const size = buffer.byteLength;
    if (byteOffset !== 0 || size !== CHUNK_BYTES_MIN * 2 ** doublings(size)) return;
    this.takeBack(new Chunk(buffer));
  }

  /** The total size of the free chunks. */
  get freeBytes(): number {
    return this.#free.flat().reduce((total, chunk) => total + chunk.bytes.length, 0);
  }
}

/** The size class: how often the smallest chunk must be doubled to hold `bytes`. */
function doublings(bytes: number): number {
  let count = 0;
  for (let size = CHUNK_BYTES_MIN; size < bytes; size *= 2) count += 1;
  return count;
}
