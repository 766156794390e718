/**
 * Stores the data of applied log entries back to back in large chunks, instead of one buffer per entry ("packing", see entry-pack.ts).
 * The byte sequence grows at the end and is freed from the start. Its chunks may be reused, so readers always get a copy.
 *
 *       freed | chunk | chunk | chu..
 *             ^ start            ^ end        offsets count from the first byte ever appended
 */
import { invariant } from "./errors.ts";

/** The allocator for chunks. No Ready depends on which chunks it returns, or on their previous contents. */
export interface LogMemory {
  /** The size of every chunk. */
  readonly chunkBytes: number;
  take(): Uint8Array;
  /** Returns a chunk that the core no longer reads. */
  giveBack(chunk: Uint8Array): void;
  /**
   * Whether an entry's data lies in a buffer that the application wants back for its buffer pool. Such data is never copied into chunks.
   * After the entry is compacted, the Raft node's `takeReleased` hands it back.
   */
  isPooled?(data: Uint8Array): boolean;
}

const NEW_CHUNK_BYTES = 16 * 1024;

const NEW_MEMORY: LogMemory = {
  chunkBytes: NEW_CHUNK_BYTES,
  take: () => new Uint8Array(NEW_CHUNK_BYTES),
  giveBack: () => undefined,
};

export class PackedBytes {
  readonly #memory: LogMemory;
  readonly #chunks: Uint8Array[] = [];
  /** The offset of the first chunk. */
  #start = 0;
  #end = 0;

  constructor(memory: LogMemory = NEW_MEMORY) {
    this.#memory = memory;
  }

  /** The offset of the next append. */
  get end(): number {
    return this.#end;
  }

  isPooled(data: Uint8Array): boolean {
    return this.#memory.isPooled?.(data) === true;
  }

  append(data: Uint8Array): void {
    const { chunkBytes } = this.#memory;
    for (let done = 0; done < data.length;) {
      const at = this.#end % chunkBytes;
      if (at === 0) this.#chunks.push(this.#memory.take());
      const length = Math.min(data.length - done, chunkBytes - at);
      const part = length === data.length ? data : data.subarray(done, done + length);
      this.#chunks.at(-1)!.set(part, at);
      this.#end += length;
      done += length;
    }
  }

  /** Copies the bytes from `from` up to, but not including, `to` into a new buffer. */
  copy(from: number, to: number): Uint8Array {
    invariant(from >= this.#start, "logIndexOutOfRange", "packed data was forgotten");
    const { chunkBytes } = this.#memory;
    const copied = new Uint8Array(to - from);
    for (let place = from; place < to;) {
      const chunk = this.#chunks[Math.floor((place - this.#start) / chunkBytes)]!;
      const at = place % chunkBytes;
      const length = Math.min(to - place, chunkBytes - at);
      copied.set(chunk.subarray(at, at + length), place - from);
      place += length;
    }
    return copied;
  }

  /** Frees the chunks that lie entirely before the offset `place`. */
  forgetBefore(place: number): void {
    const { chunkBytes } = this.#memory;
    const count = Math.floor((place - this.#start) / chunkBytes);
    for (const chunk of this.#chunks.splice(0, count)) this.#memory.giveBack(chunk);
    this.#start += count * chunkBytes;
  }

  /** Gives back all chunks, including the partly filled one. */
  clear(): void {
    this.#end = this.#start + this.#chunks.length * this.#memory.chunkBytes;
    this.forgetBefore(this.#end);
  }
}
