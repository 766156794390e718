/**
 * Supplies an arena's chunks. The first write to new memory causes a page fault, which for a huge page in a virtual machine takes several
 * milliseconds and sometimes dozens. So once an arena has grown, another thread pre-faults its next chunks.
 *
 * Those chunks are cut from larger regions. The C library writes a header next to each allocation, so allocating single chunks would
 * already fault in every huge page.
 */
import type { TouchMemory } from "./ports.ts";

/*
 * V8 counts a large buffer (a region, see chunk-supply.ts) in full from allocation to collection, but the OS backs only
 * the pages that were written. This module tracks the difference per thread, like V8's own figure. It is used only for
 * reporting.
 */

let allBytes = 0;
const collected = new FinalizationRegistry<UntouchedPart>((part) => part.release());

export function untouchedBytes(): number {
  return allBytes;
}

/** The untouched bytes of one region, initially all of them. */
class UntouchedPart {
  #bytes: number;

  constructor(memory: ArrayBufferLike) {
    this.#bytes = memory.byteLength;
    allBytes += this.#bytes;
    collected.register(memory, this);
  }

  /** Stops counting `bytes` as untouched. The default, for a collected region, is all remaining bytes. */
  release(bytes: number = this.#bytes): void {
    this.#bytes -= bytes;
    allBytes -= bytes;
  }
}

export const CHUNK_BYTES: number = 1024 * 1024;
/** An arena allocates this many chunks individually before it uses regions. */
export const SINGLE_CHUNKS_MAX = 4;
/** From this size on glibc maps new memory apart from its heap, and gives it back to the system when it is freed. */
export const REGION_CHUNKS = 32;
/** The number of chunks to keep pre-faulted, which equals two huge pages. */
export const READY_CHUNKS = 4;
/**
 * An empty region is kept if at most this many of its chunks were ever used, which can only be true of the newest. V8
 * runs a full collection for every second new region, so data that repeatedly grows and shrinks across a region's
 * boundary must not allocate one each time.
 */
export const KEPT_CHUNKS_MAX = 16;

interface Region {
  readonly memory: ArrayBufferLike;
  /** The index of the first chunk that has never been used. Such chunks take no physical memory. */
  fresh: number;
  readonly untouched: UntouchedPart;
  /** The number of chunks that the arena holds. */
  taken: number;
  /** Chunks that were pre-faulted or returned. */
  readonly ready: Buffer[];
}

export class ChunkSupply {
  readonly #touch: TouchMemory | undefined;
  /** Oldest first. Chunks are taken in this order, so that later regions become empty. */
  readonly #regions: Map<ArrayBufferLike, Region> = new Map();
  #singleCount = 0;
  #readyCount = 0;
  #isTouching = false;

  /** Without `touch`, every chunk is allocated individually. */
  constructor(touch: TouchMemory | undefined) {
    this.#touch = touch;
  }

  /** The resident bytes that the arena does not hold. */
  get readyBytes(): number {
    return this.#readyCount * CHUNK_BYTES;
  }

  /**
   * Whether the newest region in use can be evacuated: so many chunks are ready that older regions must have room for
   * all of its chunks.
   */
  get hasSpareRegion(): boolean {
    return this.#readyCount >= REGION_CHUNKS + KEPT_CHUNKS_MAX;
  }

  /** Returns the memory of the newest region in use. */
  newestMemory(): ArrayBufferLike | undefined {
    return [...this.#regions.values()].findLast(({ taken }) => taken > 0)?.memory;
  }

  /** Replaces a chunk with a copy in the oldest region that has a free one. Requires `hasSpareRegion`. */
  exchange(chunk: Buffer): Buffer {
    const other = this.#takeReady()!;
    this.#regions.get(other.buffer)!.taken += 1;
    other.set(chunk);
    this.giveBack(chunk);
    return other;
  }

  /** Returns an uninitialized chunk. It never waits for the pre-faulting thread or returns a chunk that the thread may still write. */
  take(): Buffer {
    const touch = this.#touch;
    if (touch === undefined || this.#singleCount < SINGLE_CHUNKS_MAX) {
      this.#singleCount += 1;
      return Buffer.from(new ArrayBuffer(CHUNK_BYTES));
    }
    const chunk = this.#takeReady() ?? this.#cut();
    this.#regions.get(chunk.buffer)!.taken += 1;
    this.#touchAhead(touch);
    return chunk;
  }

  /** The chunk must no longer be in use. A region is freed with its last chunk, except as described at `KEPT_CHUNKS_MAX`. */
  giveBack(chunk: Buffer): void {
    const region = this.#regions.get(chunk.buffer);
    if (region === undefined) {
      this.#singleCount -= 1;
      return;
    }
    this.#keepReady(region, chunk);
    region.taken -= 1;
    if (region.taken > 0 || region.fresh <= KEPT_CHUNKS_MAX) return;
    this.#regions.delete(region.memory);
    this.#readyCount -= region.ready.length;
  }

  #takeReady(): Buffer | undefined {
    for (const { ready } of this.#regions.values()) {
      if (ready.length === 0) continue;
      this.#readyCount -= 1;
      return ready.shift();
    }
    return undefined;
  }

  #keepReady(region: Region, chunk: Buffer): void {
    region.ready.push(chunk);
    this.#readyCount += 1;
  }

  #cut(): Buffer {
    const region =
      this.#regions.values().find(({ fresh }) => fresh < REGION_CHUNKS) ?? this.#addRegion();
    region.untouched.release(CHUNK_BYTES);
    return Buffer.from(region.memory, region.fresh++ * CHUNK_BYTES, CHUNK_BYTES);
  }

  #addRegion(): Region {
    const memory = Buffer.allocUnsafeSlow(REGION_CHUNKS * CHUNK_BYTES).buffer;
    const untouched = new UntouchedPart(memory);
    const region: Region = { memory, fresh: 0, untouched, taken: 0, ready: [] };
    this.#regions.set(memory, region);
    return region;
  }

  /** Pre-faults one chunk at a time, because disk I/O shares the thread pool. */
  #touchAhead(touch: TouchMemory): void {
    if (this.#isTouching || this.#readyCount >= READY_CHUNKS) return;
    const chunk = this.#cut();
    this.#isTouching = true;
    touch(chunk, () => {
      this.#isTouching = false;
      const region = this.#regions.get(chunk.buffer);
      if (region === undefined) return;
      this.#keepReady(region, chunk);
      // Only `take` adds regions, because its caller can handle an allocation failure.
      if (region.fresh < REGION_CHUNKS) this.#touchAhead(touch);
    });
  }
}
