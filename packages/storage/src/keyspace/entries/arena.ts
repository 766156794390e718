/**
 * The slab allocator for entries. Chunks are divided into slabs, and slabs into blocks of equal size.
 *
 *   chunk  1 MiB (chunk-supply.ts)     | slab 0 | slab 1 | ...                        | slab 15 |
 *   slab   64 KiB, blocks of one class | block | block | block | ...          | (rest < 1 block) |
 *
 *   address  31           17 16     13 12                 0
 *            | chunk number | slab    | 8-byte unit in slab |     0 is never given out: chunk 0 does not exist
 *
 * A block has no header, because the lengths in its entry determine its size class. The first four bytes of a free block hold the address
 * of the slab's next free block. An empty slab returns to its chunk and may then serve another class. An empty chunk returns to the supply,
 * except for one that is kept to avoid repeated allocation and release at a boundary.
 *
 * Addresses below 2^31 (16 GiB) are small integers in V8. Higher addresses, up to 32 GiB, work but are slower.
 *
 * The number of slabs in use depends on the allocation history, but `blockBytes` does not. Blocks can be moved (compaction.ts), so that any
 * total below `blockBytesMax` fits.
 */
import { CHUNK_BYTES, ChunkSupply } from "./chunk-supply.ts";
import { copyBytes } from "./copy-bytes.ts";
import { assertInvariant, KeyspaceError } from "./errors.ts";
import type { TouchMemory } from "./ports.ts";

/*
 * The block sizes of the arena.
 *
 * Up to 512 bytes there is one class per 8 bytes, so that a small entry wastes 7 bytes at most. Above, sizes grow by
 * about an eleventh and are then stretched to the largest size of which equally many fit into a slab, so that no slab
 * has an unusable tail.
 */

/** Entries are addressed in units of this many bytes. */
const UNIT_BYTES = 8;
/** Blocks of one size class live together in slabs of this size. */
export const SLAB_BYTES: number = 64 * 1024;
/** The largest block. Longer values get memory of their own. */
export const BLOCK_BYTES_MAX: number = 16 * 1024;

const FINE_CLASS_BYTES_MAX = 512;
const COARSE_GROWTH = 1.09;

function buildSizes(): number[] {
  const sizes: number[] = [];
  for (let size = 2 * UNIT_BYTES; size <= FINE_CLASS_BYTES_MAX; size += UNIT_BYTES) {
    sizes.push(size);
  }
  let size = FINE_CLASS_BYTES_MAX;
  while (size < BLOCK_BYTES_MAX) {
    const wanted = Math.ceil((size * COARSE_GROWTH) / UNIT_BYTES) * UNIT_BYTES;
    const perSlab = Math.floor(SLAB_BYTES / wanted);
    size = Math.floor(SLAB_BYTES / perSlab / UNIT_BYTES) * UNIT_BYTES;
    sizes.push(size);
  }
  return sizes;
}

/** Bytes of a block, by class. Ascending; the last is `BLOCK_BYTES_MAX`. */
export const CLASS_BYTES: Uint16Array = Uint16Array.from(buildSizes());
export const CLASS_COUNT: number = CLASS_BYTES.length;
/** Blocks in a slab, by class. */
export const CLASS_BLOCKS: Uint16Array = CLASS_BYTES.map((bytes) => Math.floor(SLAB_BYTES / bytes));

function buildLookup(): Uint8Array {
  const lookup = new Uint8Array(BLOCK_BYTES_MAX / UNIT_BYTES + 1);
  let sizeClass = 0;
  for (let units = 0; units < lookup.length; units += 1) {
    while (CLASS_BYTES[sizeClass] < units * UNIT_BYTES) {
      sizeClass += 1;
    }
    lookup[units] = sizeClass;
  }
  return lookup;
}

const CLASS_OF_UNITS = buildLookup();

/** The smallest class whose blocks hold `sizeBytes` (at most `BLOCK_BYTES_MAX`). */
export function sizeClassOf(sizeBytes: number): number {
  return CLASS_OF_UNITS[(sizeBytes + 7) >>> 3];
}

/** Address to chunk number. */
export const CHUNK_SHIFT = 17;
/** The part of an address inside its chunk, in units. */
export const UNIT_MASK = 0x1ffff;
export const SLAB_SHIFT = 13;
export const SLAB_MASK = 0x1fff;
export const SLABS_PER_CHUNK: number = CHUNK_BYTES / SLAB_BYTES;
const ALL_SLABS_FREE = (1 << SLABS_PER_CHUNK) - 1;
const CHUNK_NUMBER_MAX = 2 ** 15 - 1;

/** The reserve of free slabs for a single command: 256 MiB, or the following fraction of a small arena. */
const SLABS_KEPT_FREE = 4096;
const SLABS_KEPT_FREE_PART = 1 / 16;
/** The minimum fraction of a full slab that its blocks cover. */
const SLAB_FILL_MIN = 0.99;
/** Compaction compares this many slabs of a class and evacuates the emptiest. */
const SLABS_COMPARED = 16;
/** Has one element per unit of the slab being evacuated, which is 1 where a free block begins. */
const freeMarks = new Uint8Array(SLAB_MASK + 1);

/** Called after a block has been copied to its new address. */
export type BlockMoved = (from: number, to: number) => void;

export const CACHE_LINE_WORDS = 16;
/**
 * The most bytes that `fetch` prefetches, enough for a B-tree page that is searched by key. Longer pages are read
 * sequentially, which the CPU prefetches by itself.
 */
const FETCHED_BYTES_MAX = 1088;

/** The bookkeeping bytes per slab. */
const SLAB_METADATA_BYTES = 1 + 2 + 2 + 4 + 4 + 4;

export interface ArenaOptions {
  /** The chunks of 1 MiB that may exist at once, equal on all nodes. The default is 32,767, the addressable 32 GiB. */
  readonly chunksMax?: number | undefined;
  /** Pre-faults memory before it is used. No reply or limit depends on whether or when that happens. */
  readonly touchMemory?: TouchMemory | undefined;
}

export class Arena {
  /** Indexed by chunk number. Do not keep an element across a mutation, because a released chunk is replaced by an empty Buffer. */
  readonly buffers: Buffer[] = [Buffer.alloc(0)];
  /** The same memory in 32-bit words. */
  readonly words: Uint32Array[] = [new Uint32Array(0)];
  /** The same memory, for unaligned access. */
  readonly #views: DataView[] = [new DataView(new ArrayBuffer(0))];

  /** Blocks up to this total size always fit, regardless of the allocation history. */
  readonly blockBytesMax: number;
  readonly #supply: ChunkSupply;
  readonly #chunksMax: number;
  readonly #slabsKeptFree: number;
  /** The bytes of allocated blocks. They are equal on all nodes with the same entries. */
  blockBytes = 0;
  #changedBytes = 0;
  /** One bitmap of unused slabs per chunk. */
  freeSlabs: number[] = [0];
  /** No chunk with a lower number has a free slab. */
  #lowestOpenChunk = 1;
  #emptyChunks = 0;
  #chunkCount = 0;
  slabsInUse = 0;

  slabClass: Uint8Array = new Uint8Array(0);
  slabUsed: Uint16Array = new Uint16Array(0);
  /** For each slab, the index of the first block that has never been allocated. */
  slabFresh: Uint16Array = new Uint16Array(0);
  slabFree: Uint32Array = new Uint32Array(0);
  #slabNext: Uint32Array = new Uint32Array(0);
  #slabPrevious: Uint32Array = new Uint32Array(0);
  /** For each class, the first slab with a free block, or 0. */
  readonly #openSlab: Uint32Array = new Uint32Array(CLASS_COUNT);
  /** For each class, the number of free blocks in all its slabs. */
  readonly freeBlocks: Uint32Array = new Uint32Array(CLASS_COUNT);

  constructor(options: ArenaOptions = {}) {
    this.#supply = new ChunkSupply(options.touchMemory);
    this.#chunksMax = Math.min(options.chunksMax ?? CHUNK_NUMBER_MAX, CHUNK_NUMBER_MAX);
    const slabs = this.#chunksMax * SLABS_PER_CHUNK;
    this.#slabsKeptFree = Math.min(SLABS_KEPT_FREE, Math.floor(slabs * SLABS_KEPT_FREE_PART));
    // Each class may have one slab that is nearly empty.
    const full = Math.max(0, slabs - this.#slabsKeptFree - CLASS_COUNT);
    this.blockBytesMax = Math.floor(full * SLAB_BYTES * SLAB_FILL_MIN);
  }

  /** Returns the bytes allocated or freed since the last call. */
  takeChangedBytes(): number {
    const bytes = this.#changedBytes;
    this.#changedBytes = 0;
    return bytes;
  }

  /** Whether the free slabs have fallen below the reserve. */
  get isCrowded(): boolean {
    return this.#chunksMax * SLABS_PER_CHUNK - this.slabsInUse < this.#slabsKeptFree;
  }

  get bytesFreeInSlabs(): number {
    return this.slabsInUse * SLAB_BYTES - this.blockBytes;
  }

  /** The bytes of unused slabs. */
  get bytesFreeInChunks(): number {
    return this.#chunkCount * CHUNK_BYTES - this.slabsInUse * SLAB_BYTES;
  }

  /**
   * Whether the newest region, a large allocation from which chunks are cut, can be emptied into older ones. See
   * ChunkSupply.
   */
  get hasSpareRegion(): boolean {
    return this.#supply.hasSpareRegion;
  }

  /** The bytes of slabs in use, including their bookkeeping. */
  get usedBytes(): number {
    return this.slabsInUse * (SLAB_BYTES + SLAB_METADATA_BYTES);
  }

  /** Bytes taken from the system. */
  get reservedBytes(): number {
    return (
      this.#chunkCount * (CHUNK_BYTES + SLABS_PER_CHUNK * SLAB_METADATA_BYTES) +
      this.#supply.readyBytes
    );
  }

  /** Returns the address of an uninitialized block of at least `sizeBytes` (1 to `BLOCK_BYTES_MAX`). */
  allocate(sizeBytes: number): number {
    const sizeClass = sizeClassOf(sizeBytes);
    let slab = this.#openSlab[sizeClass];
    if (slab === 0) {
      slab = this.#takeSlab(sizeClass);
    }
    let address = this.slabFree[slab];
    if (address === 0) {
      const fresh = this.slabFresh[slab];
      this.slabFresh[slab] = fresh + 1;
      address = ((slab << SLAB_SHIFT) >>> 0) + ((fresh * CLASS_BYTES[sizeClass]) >>> 3);
    } else {
      const words = this.words[address >>> CHUNK_SHIFT];
      this.slabFree[slab] = words[(address & UNIT_MASK) << 1]!;
    }
    this.blockBytes += CLASS_BYTES[sizeClass];
    this.#changedBytes += CLASS_BYTES[sizeClass];
    this.freeBlocks[sizeClass] -= 1;
    const used = this.slabUsed[slab] + 1;
    this.slabUsed[slab] = used;
    if (used === CLASS_BLOCKS[sizeClass]) {
      this.#close(slab, sizeClass);
    }
    return address;
  }

  /** `sizeBytes` must be in the size class with which the block was allocated. */
  free(address: number, sizeBytes: number): void {
    const slab = address >>> SLAB_SHIFT;
    const sizeClass = this.slabClass[slab];
    assertInvariant(sizeClass === sizeClassOf(sizeBytes), "a block is freed with a foreign size");
    const used = this.slabUsed[slab];
    assertInvariant(used > 0, "a block is freed in an unused slab");
    this.blockBytes -= CLASS_BYTES[sizeClass];
    this.#changedBytes += CLASS_BYTES[sizeClass];
    this.freeBlocks[sizeClass] += 1;
    this.slabUsed[slab] = used - 1;
    if (used === CLASS_BLOCKS[sizeClass]) {
      this.#open(slab, sizeClass);
    }
    if (used === 1) {
      this.#close(slab, sizeClass);
      this.#releaseSlab(slab);
      return;
    }
    this.words[address >>> CHUNK_SHIFT][(address & UNIT_MASK) << 1] = this.slabFree[slab]!;
    this.slabFree[slab] = address;
  }

  /**
   * Prefetches the start of a block by reading one word of each cache line. The misses then overlap, instead of waiting for the header
   * first. The return value is meaningless.
   */
  fetch(address: number): number {
    const words = this.words[address >>> CHUNK_SHIFT];
    const bytes = CLASS_BYTES[this.slabClass[address >>> SLAB_SHIFT]];
    const first = (address & UNIT_MASK) << 1;
    const last = first + (Math.min(bytes, FETCHED_BYTES_MAX) >>> 2) - 1;
    let sum = words[last] | 0;
    for (let word = first; word < last; word += CACHE_LINE_WORDS) sum ^= words[word];
    return sum;
  }

  /** Returns a view of the chunk that contains the address. */
  viewOf(address: number): DataView {
    return this.#views[address >>> CHUNK_SHIFT];
  }

  /** Returns a slab whose blocks fit into the other slabs of its class, from the class with the most free space, or 0. */
  spareSlab(): number {
    let slab = 0;
    let spareSlabsMax = 0;
    for (let sizeClass = 0; sizeClass < CLASS_COUNT; sizeClass += 1) {
      const spareSlabs = Math.floor(this.freeBlocks[sizeClass] / CLASS_BLOCKS[sizeClass]);
      if (spareSlabs <= spareSlabsMax) continue;
      spareSlabsMax = spareSlabs;
      slab = this.#openSlab[sizeClass];
    }
    let emptiest = slab;
    for (let left = SLABS_COMPARED; left > 0 && slab !== 0; left -= 1) {
      if (this.slabUsed[slab] < this.slabUsed[emptiest]) emptiest = slab;
      slab = this.#slabNext[slab];
    }
    return emptiest;
  }

  /** Returns the highest slab in use; at least one must be. New slabs are taken from the low end. */
  lastSlab(): number {
    let chunk = this.buffers.length - 1;
    while (this.buffers[chunk].length === 0 || this.freeSlabs[chunk] === ALL_SLABS_FREE) chunk -= 1;
    return chunk * SLABS_PER_CHUNK + 31 - Math.clz32(~this.freeSlabs[chunk] & ALL_SLABS_FREE);
  }

  /** Evacuates a slab by reallocating its blocks, and returns their number. */
  empty(slab: number, moved: BlockMoved): number {
    const sizeClass = this.slabClass[slab];
    const bytes = CLASS_BYTES[sizeClass];
    const used = this.slabUsed[slab];
    const first = (slab << SLAB_SHIFT) >>> 0;
    const source = this.buffers[first >>> CHUNK_SHIFT];
    if (used < CLASS_BLOCKS[sizeClass]) this.#close(slab, sizeClass);
    this.#markFreeBlocks(slab);
    for (let block = 0; block < this.slabFresh[slab]; block += 1) {
      const from = first + ((block * bytes) >>> 3);
      if (freeMarks[from & SLAB_MASK] === 1) continue;
      const to = this.allocate(bytes);
      const start = (from & UNIT_MASK) << 3;
      copyBytes(
        source,
        start,
        start + bytes,
        this.buffers[to >>> CHUNK_SHIFT],
        (to & UNIT_MASK) << 3,
      );
      moved(from, to);
    }
    this.blockBytes -= used * bytes;
    this.freeBlocks[sizeClass] += used;
    this.slabUsed[slab] = 0;
    this.#releaseSlab(slab);
    return used;
  }

  #markFreeBlocks(slab: number): void {
    freeMarks.fill(0);
    for (let address = this.slabFree[slab]; address !== 0;) {
      freeMarks[address & SLAB_MASK] = 1;
      address = this.words[address >>> CHUNK_SHIFT][(address & UNIT_MASK) << 1]!;
    }
  }

  /** Copies one chunk from the newest region to an older one. Its addresses do not change. Requires `hasSpareRegion`. */
  leaveNewestRegion(): void {
    const memory = this.#supply.newestMemory();
    const chunk = this.buffers.findLastIndex(({ buffer }) => buffer === memory);
    this.#placeChunk(chunk, this.#supply.exchange(this.buffers[chunk]));
  }

  #takeSlab(sizeClass: number): number {
    let chunk = this.#lowestOpenChunk;
    while (chunk < this.freeSlabs.length && this.freeSlabs[chunk] === 0) {
      chunk += 1;
    }
    if (chunk === this.freeSlabs.length) {
      chunk = this.#addChunk();
    }
    this.#lowestOpenChunk = chunk;
    const free = this.freeSlabs[chunk];
    if (free === ALL_SLABS_FREE) {
      this.#emptyChunks -= 1;
    }
    const inChunk = 31 - Math.clz32(free & -free);
    this.freeSlabs[chunk] = free & (free - 1);
    const slab = chunk * SLABS_PER_CHUNK + inChunk;
    this.slabClass[slab] = sizeClass;
    this.slabUsed[slab] = 0;
    this.slabFresh[slab] = 0;
    this.slabFree[slab] = 0;
    this.slabsInUse += 1;
    this.freeBlocks[sizeClass] += CLASS_BLOCKS[sizeClass];
    this.#open(slab, sizeClass);
    return slab;
  }

  #releaseSlab(slab: number): void {
    const chunk = Math.floor(slab / SLABS_PER_CHUNK);
    const sizeClass = this.slabClass[slab];
    this.slabsInUse -= 1;
    this.freeBlocks[sizeClass] -= CLASS_BLOCKS[sizeClass];
    const free = this.freeSlabs[chunk] | (1 << (slab % SLABS_PER_CHUNK));
    this.freeSlabs[chunk] = free;
    if (chunk < this.#lowestOpenChunk) {
      this.#lowestOpenChunk = chunk;
    }
    if (free !== ALL_SLABS_FREE) {
      return;
    }
    if (this.#emptyChunks > 0) {
      this.#dropChunk(chunk);
    } else {
      this.#emptyChunks = 1;
    }
  }

  #dropChunk(chunk: number): void {
    this.#supply.giveBack(this.buffers[chunk]);
    this.buffers[chunk] = this.buffers[0]!;
    this.words[chunk] = this.words[0]!;
    this.#views[chunk] = this.#views[0]!;
    this.freeSlabs[chunk] = 0;
    this.#chunkCount -= 1;
  }

  #addChunk(): number {
    let chunk = 1;
    while (chunk < this.buffers.length && this.buffers[chunk].length > 0) {
      chunk += 1;
    }
    if (chunk > this.#chunksMax) {
      throw new KeyspaceError(
        "ARENA_FULL",
        `the keyspace holds ${this.#chunksMax} chunks, its limit`,
      );
    }
    this.#placeChunk(chunk, this.#supply.take());
    this.freeSlabs[chunk] = ALL_SLABS_FREE;
    this.#chunkCount += 1;
    this.#emptyChunks += 1;
    this.#growBooks((chunk + 1) * SLABS_PER_CHUNK);
    return chunk;
  }

  #placeChunk(chunk: number, bytes: Buffer): void {
    this.buffers[chunk] = bytes;
    this.words[chunk] = new Uint32Array(bytes.buffer, bytes.byteOffset, CHUNK_BYTES >>> 2);
    this.#views[chunk] = new DataView(bytes.buffer, bytes.byteOffset, CHUNK_BYTES);
  }

  #growBooks(slabs: number): void {
    if (slabs <= this.slabClass.length) {
      return;
    }
    const length = Math.max(slabs, this.slabClass.length * 2);
    this.slabClass = grown(this.slabClass, new Uint8Array(length));
    this.slabUsed = grown(this.slabUsed, new Uint16Array(length));
    this.slabFresh = grown(this.slabFresh, new Uint16Array(length));
    this.slabFree = grown(this.slabFree, new Uint32Array(length));
    this.#slabNext = grown(this.#slabNext, new Uint32Array(length));
    this.#slabPrevious = grown(this.#slabPrevious, new Uint32Array(length));
  }

  /** Puts a slab with a free block at the head of its class. */
  #open(slab: number, sizeClass: number): void {
    const head = this.#openSlab[sizeClass];
    this.#slabNext[slab] = head;
    this.#slabPrevious[slab] = 0;
    if (head !== 0) {
      this.#slabPrevious[head] = slab;
    }
    this.#openSlab[sizeClass] = slab;
  }

  #close(slab: number, sizeClass: number): void {
    const next = this.#slabNext[slab];
    const previous = this.#slabPrevious[slab];
    if (previous === 0) {
      this.#openSlab[sizeClass] = next;
    } else {
      this.#slabNext[previous] = next;
    }
    if (next !== 0) {
      this.#slabPrevious[next] = previous;
    }
  }
}

function grown<T extends Uint8Array | Uint16Array | Uint32Array>(from: T, to: T): T {
  to.set(from);
  return to;
}
