/**
 * The data of packed entries: one row of bytes that grows at its end and is forgotten from its beginning. It lies in chunks that may be
 * used again, so nothing of them is handed out: who reads gets a copy.
 *
 *   forgotten | chunk | chunk | chu..
 *             ^ start            ^ end        places count from the first byte that was ever put here
 */
import { invariant } from "./errors.ts";

/** Where chunks come from. No Ready depends on which ones they are, or on what they held before. */
export interface LogMemory {
  /** Of every chunk. */
  readonly chunkBytes: number;
  take(): Uint8Array;
  /** Nobody reads it any more. */
  giveBack(chunk: Uint8Array): void;
  /** Whether the driver wants to reuse an entry's data. Such an entry is never packed, and `takeReleased` reports it. */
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
  /** Where the first chunk begins. */
  #start = 0;
  #end = 0;

  constructor(memory: LogMemory = NEW_MEMORY) {
    this.#memory = memory;
  }

  /** Where the next bytes will lie. */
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

  /** The bytes from `from` up to `to`, in memory of their own. */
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

  /** Gives back the chunks that lie wholly before `place`. */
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
