/**
 * Where an arena's chunks come from. The system gives memory at the first write to it, and the writer waits: for a large page of a
 * virtual machine some milliseconds, at times dozens. So an arena that is no longer small has its next chunks touched by another thread.
 *
 * For that they are cut from regions. The C library writes a header beside all that it allocates, which for single chunks would be
 * the first touch of every large page.
 */
import type { TouchMemory } from "./ports.ts";
import { UntouchedPart } from "./untouched-memory.ts";

export const CHUNK_BYTES: number = 1024 * 1024;
/** An arena with no more chunks than these has no region. */
export const SINGLE_CHUNKS_MAX = 4;
/** From this size on glibc maps new memory apart from its heap, and gives it back to the system when it is freed. */
export const REGION_CHUNKS = 32;
/** Kept ready: two large pages. */
export const READY_CHUNKS = 4;
/**
 * An empty region stays when no more of it was ever used, which can be so of the newest only. V8 collects its whole heap for every
 * second one that is added: a queue that fills and drains at a border must not add one each time.
 */
export const KEPT_CHUNKS_MAX = 16;

interface Region {
  readonly memory: ArrayBufferLike;
  /** Chunks from this one on were never used, and cost nothing yet. */
  fresh: number;
  readonly untouched: UntouchedPart;
  /** How many the arena has. */
  taken: number;
  /** Touched or given back. */
  readonly ready: Buffer[];
}

export class ChunkSupply {
  readonly #touch: TouchMemory | undefined;
  /** Oldest first. Chunks are taken in this order, so that later regions become empty. */
  readonly #regions: Map<ArrayBufferLike, Region> = new Map();
  #singleCount = 0;
  #readyCount = 0;
  #isTouching = false;

  /** Without `touch` all chunks are single ones. */
  constructor(touch: TouchMemory | undefined) {
    this.#touch = touch;
  }

  /** Taken from the system, and not in the arena. */
  get readyBytes(): number {
    return this.#readyCount * CHUNK_BYTES;
  }

  /** More is ready than the newest region in use and an empty one behind it can hold: older ones have room for its chunks. */
  get hasSpareRegion(): boolean {
    return this.#readyCount >= REGION_CHUNKS + KEPT_CHUNKS_MAX;
  }

  /** Of the regions in use. */
  newestMemory(): ArrayBufferLike | undefined {
    return [...this.#regions.values()].findLast(({ taken }) => taken > 0)?.memory;
  }

  /** While `hasSpareRegion`: takes a chunk back, and gives one of the oldest region with room that has the same content. */
  exchange(chunk: Buffer): Buffer {
    const other = this.#takeReady()!;
    this.#regions.get(other.buffer)!.taken += 1;
    other.set(chunk);
    this.giveBack(chunk);
    return other;
  }

  /** A chunk of undefined content. It never waits for the other thread, and is never the one which that may still write to. */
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

  /** Nobody reads it any more. A region goes with the last of its chunks, but see `KEPT_CHUNKS_MAX`. */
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
    const region = this.#openRegion() ?? this.#addRegion();
    region.untouched.release(CHUNK_BYTES);
    return Buffer.from(region.memory, region.fresh++ * CHUNK_BYTES, CHUNK_BYTES);
  }

  #openRegion(): Region | undefined {
    for (const region of this.#regions.values()) {
      if (region.fresh < REGION_CHUNKS) return region;
    }
    return undefined;
  }

  #addRegion(): Region {
    const memory = Buffer.allocUnsafeSlow(REGION_CHUNKS * CHUNK_BYTES).buffer;
    const region: Region = {
      memory,
      fresh: 0,
      untouched: new UntouchedPart(memory),
      taken: 0,
      ready: [],
    };
    this.#regions.set(memory, region);
    return region;
  }

  /** One at a time: the threads are those of the disk, too. */
  #touchAhead(touch: TouchMemory): void {
    if (this.#isTouching || this.#readyCount >= READY_CHUNKS) return;
    const chunk = this.#cut();
    this.#isTouching = true;
    touch(chunk, () => {
      this.#isTouching = false;
      const region = this.#regions.get(chunk.buffer);
      if (region === undefined) return;
      this.#keepReady(region, chunk);
      // Regions are added in `take` alone, whose caller knows what to do when there is no memory.
      if (region.fresh < REGION_CHUNKS) this.#touchAhead(touch);
    });
  }
}
