import {
  Arena,
  CHUNK_SHIFT,
  SLAB_MASK,
  SLAB_SHIFT,
  UNIT_MASK,
  SLABS_PER_CHUNK,
  CLASS_BLOCKS,
  CLASS_BYTES,
  CLASS_COUNT,
  sizeClassOf,
  type ArenaOptions,
} from "./arena.ts";
import {
  headerBytes,
  FLAG_EXPIRY,
  FLAG_WIDE,
  NARROW_CONTENT_BYTES_MAX,
  type StubOwner,
} from "./entry-layout.ts";
import { EntryStore } from "./entry-store.ts";
import { assertInvariant } from "./errors.ts";
import { HashIndex, SHARE_BYTES_MAX } from "./hash-index.ts";
import { VolatileTable } from "./volatile-table.ts";
import { EXTERNAL_OVERHEAD_BYTES } from "./wide-entries.ts";

/** All memory of a keyspace. `clear` replaces the whole store, so clearing takes constant time and a running snapshot keeps its data. */
export class Store {
  readonly entries: EntryStore;
  readonly index: HashIndex;
  readonly volatile: VolatileTable;

  constructor(options: ArenaOptions, stubs?: StubOwner) {
    this.entries = new EntryStore(new Arena(options), stubs);
    this.index = new HashIndex(this.entries);
    this.volatile = new VolatileTable(this.entries);
  }

  get usedBytes(): number {
    return this.entries.usedBytes + this.index.usedBytes + this.volatile.usedBytes;
  }

  /** `usedBytes` without fragmentation, so it decreases with every removed entry. */
  get dataBytes(): number {
    const { arena, external } = this.entries;
    return arena.blockBytes + external.usedBytes + this.index.usedBytes + this.volatile.usedBytes;
  }

  /** Throws if the index, the arena, the expiry table and the accounting are inconsistent. For tests. */
  checkInvariants(hashOf: (reference: number) => number): void {
    const references = this.index.checkInvariants(hashOf);
    const blocks = new Map<number, number>();
    const externalIds = new Set<number>();
    let idleBytes = 0;
    for (const reference of references) {
      idleBytes += this.entries.idleBytes(reference);
      assertInvariant(!blocks.has(reference), "two slots name one entry");
      blocks.set(reference, this.entries.blockContentBytes(reference));
      for (const id of this.entries.isWide(reference)
        ? this.entries.wide.externalIds(reference)
        : []) {
        assertInvariant(!externalIds.has(id), "two entries share a long value");
        externalIds.add(id);
      }
    }
    checkArena(this.entries.arena, blocks);
    this.entries.external.checkInvariants(externalIds);
    assertInvariant(idleBytes === this.entries.external.idleBytes, "spare capacity is miscounted");
    this.volatile.checkInvariants(references);
  }
}

/**
 * Verifies an arena's bookkeeping, for tests. Throws if the bookkeeping is inconsistent or disagrees with `blocks`, which maps each
 * allocated address to its size.
 */
export function checkArena(arena: Arena, blocks: ReadonlyMap<number, number>): void {
  const usedBySlab = new Map<number, number>();
  let blockBytes = 0;
  for (const [address, sizeBytes] of blocks) {
    const slab = address >>> SLAB_SHIFT;
    const sizeClass = arena.slabClass[slab];
    assertInvariant(
      sizeClass === sizeClassOf(sizeBytes),
      "an entry lies in a slab of another class",
    );
    const offset = (address & SLAB_MASK) * 8;
    assertInvariant(offset % CLASS_BYTES[sizeClass] === 0, "an entry lies between two blocks");
    const block = offset / CLASS_BYTES[sizeClass];
    assertInvariant(block < arena.slabFresh[slab], "an entry lies in a block never given out");
    usedBySlab.set(slab, (usedBySlab.get(slab) ?? 0) + 1);
    blockBytes += CLASS_BYTES[sizeClass];
  }
  let slabsInUse = 0;
  const freeBlocks = new Uint32Array(CLASS_COUNT);
  for (let slab = SLABS_PER_CHUNK; slab < arena.words.length * SLABS_PER_CHUNK; slab += 1) {
    const used = arena.slabUsed[slab];
    assertInvariant(used === (usedBySlab.get(slab) ?? 0), "a slab's count of blocks is wrong");
    slabsInUse += used > 0 ? 1 : 0;
    const sizeClass = arena.slabClass[slab];
    if (used > 0) freeBlocks[sizeClass] += CLASS_BLOCKS[sizeClass] - used;
    checkFreeBlocks(arena, slab, blocks);
  }
  assertInvariant(slabsInUse === arena.slabsInUse, "the count of slabs in use is wrong");
  assertInvariant(
    freeBlocks.every((count, at) => count === arena.freeBlocks[at]),
    "free blocks are counted wrong",
  );
  assertInvariant(blockBytes === arena.blockBytes, "the bytes of blocks are counted wrong");
}

function checkFreeBlocks(arena: Arena, slab: number, blocks: ReadonlyMap<number, number>): void {
  const isFree =
    (arena.freeSlabs[Math.floor(slab / SLABS_PER_CHUNK)] >>> (slab % SLABS_PER_CHUNK)) & 1;
  const used = arena.slabUsed[slab];
  if (used === 0) {
    const exists = arena.words[Math.floor(slab / SLABS_PER_CHUNK)].length > 0;
    assertInvariant((isFree === 1) === exists, "an unused slab is not free");
    return;
  }
  assertInvariant(isFree === 0, "a slab in use is free");
  let free = 0;
  let address = arena.slabFree[slab];
  while (address !== 0) {
    assertInvariant(address >>> SLAB_SHIFT === slab, "a free list leaves its slab");
    assertInvariant(!blocks.has(address), "a block is in use and free");
    free += 1;
    assertInvariant(free <= CLASS_BLOCKS[arena.slabClass[slab]], "a free list is a loop");
    address = arena.words[address >>> CHUNK_SHIFT][(address & UNIT_MASK) << 1]!;
  }
  assertInvariant(free + used === arena.slabFresh[slab], "a block is neither used nor free");
}

/** Ways to measure the memory of an entry, including its share of the index. */
export interface EntryMeasure {
  /** Whether a large collection is estimated from a few of its pages (B-tree nodes). */
  readonly isSampled: boolean;
  readonly bytesOf: (
    store: { readonly entries: EntryStore; readonly index: HashIndex },
    ref: number,
  ) => number;
}

/** The actual size on this node. The index's load and a value's spare capacity depend on the node's history. */
export const heldBytes: EntryMeasure = {
  isSampled: true,
  bytesOf: ({ entries, index }, ref) => residentBytes(entries, ref) + index.bytesPerEntry,
};

/** A size that is equal on all nodes with the same keys. */
export const agreedBytes: EntryMeasure = {
  isSampled: true,
  bytesOf: ({ entries }, ref) =>
    residentBytes(entries, ref) - entries.idleBytes(ref) + SHARE_BYTES_MAX,
};

export const exactBytes: EntryMeasure = { ...agreedBytes, isSampled: false };

/** A cold entry counts with the size that it would have in memory, so that no reply or cost depends on where a value is. */
function residentBytes(entries: EntryStore, ref: number): number {
  if (!entries.wide.isCold(ref)) return entries.entryBytes(ref);
  const flags = entries.hasExpiry(ref) ? FLAG_EXPIRY : 0;
  const keyBytes = entries.keyLength(ref);
  const valueBytes = entries.valueLength(ref);
  if (keyBytes + valueBytes <= NARROW_CONTENT_BYTES_MAX) {
    return CLASS_BYTES[sizeClassOf(headerBytes(flags) + keyBytes + valueBytes)];
  }
  const blockBytes = CLASS_BYTES[sizeClassOf(headerBytes(flags | FLAG_WIDE) + keyBytes)];
  return blockBytes + valueBytes + EXTERNAL_OVERHEAD_BYTES;
}
