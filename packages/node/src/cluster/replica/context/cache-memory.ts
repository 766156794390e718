/**
 * Recycles the memory of the log cache: chunks of evicted entries hold new ones. A node under load therefore allocates nothing for the
 * cache and triggers no full garbage collection.
 */
import type { LogMemory } from "@ferrite/raft";
import { CHUNK_BYTES, ChunkSupply, REGION_CHUNKS, type TouchMemory } from "@ferrite/storage";
import { NO_POOL, type EntryPool } from "../../../engine/state-machine/entry-pool.ts";

/** The cache is trimmed only after it exceeds its limit, so it needs space for the entries that arrive until then. */
export const EXTRA_CHUNKS = 4;

/** The entry pool keeps spare buffers of up to this share of the cache's size, plus the extra chunks. */
export const SPARE_SHARE = 0.625;

export class CacheMemory implements LogMemory {
  readonly chunkBytes: number = CHUNK_BYTES;
  readonly #touch: TouchMemory | undefined;
  readonly #pool: EntryPool;
  #supply: ChunkSupply;
  readonly #keptChunksMax: number;
  readonly #spare: Buffer[] = [];
  /** The chunks in use by the log, plus the spare ones. */
  #chunkCount = 0;

  /** The cache may exceed `cacheBytesMax` temporarily. The additional chunks are freed afterwards. */
  constructor(cacheBytesMax: number, touch: TouchMemory | undefined, pool: EntryPool = NO_POOL) {
    this.#pool = pool;
    // A full cache evicts about half of its entries at once. `SPARE_SHARE` is above one half, so that the pool can keep
    // their buffers.
    pool.spareBytesMax = cacheBytesMax * SPARE_SHARE + EXTRA_CHUNKS * CHUNK_BYTES;
    this.#keptChunksMax = Math.ceil(cacheBytesMax / CHUNK_BYTES) + EXTRA_CHUNKS;
    // With `touch`, the supply allocates `REGION_CHUNKS` chunks at a time and pre-faults their pages. A smaller cache
    // would waste much of that allocation, so it allocates its chunks one by one.
    this.#touch = this.#keptChunksMax < REGION_CHUNKS ? undefined : touch;
    this.#supply = new ChunkSupply(this.#touch);
  }

  take(): Buffer {
    const spare = this.#spare.pop();
    if (spare !== undefined) return spare;
    this.#chunkCount += 1;
    return this.#supply.take();
  }

  giveBack(chunk: Buffer): void {
    if (this.#chunkCount <= this.#keptChunksMax) {
      this.#spare.push(chunk);
      return;
    }
    this.#chunkCount -= 1;
    this.#supply.giveBack(chunk);
  }

  isPooled(data: Uint8Array): boolean {
    return this.#pool.isPooled(data);
  }

  /** Leaves all memory to the garbage collector. The chunks stay if the log still uses one. */
  release(): void {
    this.#pool.clear();
    if (this.#spare.length < this.#chunkCount) return;
    this.#spare.length = 0;
    this.#chunkCount = 0;
    this.#supply = new ChunkSupply(this.#touch);
  }
}
