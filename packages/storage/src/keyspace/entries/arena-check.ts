/** Verifies an arena's bookkeeping, for tests. */
import {
  CHUNK_SHIFT,
  SLAB_MASK,
  SLAB_SHIFT,
  UNIT_MASK,
  SLABS_PER_CHUNK,
  type ArenaBooks,
} from "./arena.ts";
import { assertInvariant } from "./errors.ts";
import { CLASS_BLOCKS, CLASS_BYTES, CLASS_COUNT, sizeClassOf } from "./size-classes.ts";

/** Throws if the bookkeeping is inconsistent or disagrees with `blocks`, which maps each allocated address to its size. */
export function checkArena(books: ArenaBooks, blocks: ReadonlyMap<number, number>): void {
  const usedBySlab = new Map<number, number>();
  let blockBytes = 0;
  for (const [address, sizeBytes] of blocks) {
    const slab = address >>> SLAB_SHIFT;
    const sizeClass = books.slabClass[slab];
    assertInvariant(
      sizeClass === sizeClassOf(sizeBytes),
      "an entry lies in a slab of another class",
    );
    const offset = (address & SLAB_MASK) * 8;
    assertInvariant(offset % CLASS_BYTES[sizeClass] === 0, "an entry lies between two blocks");
    const block = offset / CLASS_BYTES[sizeClass];
    assertInvariant(block < books.slabFresh[slab], "an entry lies in a block never given out");
    usedBySlab.set(slab, (usedBySlab.get(slab) ?? 0) + 1);
    blockBytes += CLASS_BYTES[sizeClass];
  }
  let slabsInUse = 0;
  const freeBlocks = new Uint32Array(CLASS_COUNT);
  for (let slab = SLABS_PER_CHUNK; slab < books.words.length * SLABS_PER_CHUNK; slab += 1) {
    const used = books.slabUsed[slab];
    assertInvariant(used === (usedBySlab.get(slab) ?? 0), "a slab's count of blocks is wrong");
    slabsInUse += used > 0 ? 1 : 0;
    const sizeClass = books.slabClass[slab];
    if (used > 0) freeBlocks[sizeClass] += CLASS_BLOCKS[sizeClass] - used;
    checkFreeBlocks(books, slab, blocks);
  }
  assertInvariant(slabsInUse === books.slabsInUse, "the count of slabs in use is wrong");
  assertInvariant(
    freeBlocks.every((count, at) => count === books.freeBlocks[at]),
    "free blocks are counted wrong",
  );
  assertInvariant(blockBytes === books.blockBytes, "the bytes of blocks are counted wrong");
}

function checkFreeBlocks(
  books: ArenaBooks,
  slab: number,
  blocks: ReadonlyMap<number, number>,
): void {
  const isFree =
    (books.freeSlabs[Math.floor(slab / SLABS_PER_CHUNK)] >>> (slab % SLABS_PER_CHUNK)) & 1;
  const used = books.slabUsed[slab];
  if (used === 0) {
    const exists = books.words[Math.floor(slab / SLABS_PER_CHUNK)].length > 0;
    assertInvariant((isFree === 1) === exists, "an unused slab is not free");
    return;
  }
  assertInvariant(isFree === 0, "a slab in use is free");
  let free = 0;
  let address = books.slabFree[slab];
  while (address !== 0) {
    assertInvariant(address >>> SLAB_SHIFT === slab, "a free list leaves its slab");
    assertInvariant(!blocks.has(address), "a block is in use and free");
    free += 1;
    assertInvariant(free <= CLASS_BLOCKS[books.slabClass[slab]], "a free list is a loop");
    address = books.words[address >>> CHUNK_SHIFT][(address & UNIT_MASK) << 1]!;
  }
  assertInvariant(free + used === books.slabFresh[slab], "a block is neither used nor free");
}
