/**
 * When entries are moved, so that an arena takes little more than they do. What goes leaves holes on three levels:
 *
 *   free blocks in slabs      serve their size class only      a slab is emptied into the others of its class
 *   free slabs in chunks      serve this arena only            the last slab is emptied, until its chunk goes
 *   free chunks in regions    the same                         a chunk of the newest region is copied, until that goes
 *
 * Holes are closed as they come, before each write, and only as fast as writes allocate and free: after a FLUSHDB the next long script
 * or transaction, which nothing interrupts, would else close them all. No answer depends on it.
 */
import type { Arena, BlockMoved } from "./arena.ts";
import { CHUNK_BYTES } from "./chunk-supply.ts";
import { SLAB_BYTES } from "./size-classes.ts";

/** Holes that stay, in slabs and again in chunks. More than a slab of each class and the rests of all, which can not be gained. */
export const SLACK_BYTES: number = 8 * 1024 * 1024;
/** And this part of what the entries take. */
export const SLACK_PART: number = 1 / 32;
/** Emptied at once. */
export const COMPACTED_SLABS_MAX = 16;
/** Behind so many no other slab is begun, unless addresses run out: some hundred µs. */
export const MOVED_BLOCKS_MAX = 1024;
/** May be moved for each byte that is allocated or freed: one for each level, and one to catch up. */
export const EARNED_PER_BYTE = 4;
/** And for each write. */
export const EARNED_PER_WRITE_BYTES = 256;
const CREDIT_BYTES_MAX = COMPACTED_SLABS_MAX * SLAB_BYTES;

export class Compaction {
  readonly #moved: BlockMoved;
  /** What may be moved now. Below 0 after a slab or chunk that had more. */
  #creditBytes = 0;
  /** The last check found nothing to do, and no block was allocated or freed since. */
  #isCompact = false;

  constructor(moved: BlockMoved) {
    this.#moved = moved;
  }

  /** Before each write. */
  step(arena: Arena): void {
    const changedBytes = arena.takeChangedBytes();
    if (changedBytes === 0 && this.#isCompact && this.#creditBytes === CREDIT_BYTES_MAX) return;
    const earnedBytes = EARNED_PER_WRITE_BYTES + EARNED_PER_BYTE * changedBytes;
    this.#creditBytes = Math.min(this.#creditBytes + earnedBytes, CREDIT_BYTES_MAX);
    this.#isCompact = !arena.isCrowded && !hasHoles(arena);
    if (!this.#isCompact && (arena.isCrowded || this.#creditBytes > 0)) this.#compact(arena);
  }

  #compact(arena: Arena): void {
    let blocks = 0;
    for (let left = COMPACTED_SLABS_MAX; left > 0; left--) {
      const mayGoOn = blocks < MOVED_BLOCKS_MAX && this.#creditBytes > 0;
      const slab = mayGoOn || arena.isCrowded ? nextSlab(arena) : 0;
      if (slab === 0) break;
      blocks += arena.empty(slab, this.#moved);
      this.#creditBytes -= arena.takeChangedBytes();
    }
    if (!arena.hasSpareRegion) return;
    arena.leaveNewestRegion();
    this.#creditBytes -= CHUNK_BYTES;
  }
}

function hasHoles(arena: Arena): boolean {
  const holeBytes = Math.max(arena.bytesFreeInSlabs, arena.bytesFreeInChunks);
  return holeBytes > slackBytes(arena) || arena.hasSpareRegion;
}

/** 0: none is to be emptied. */
function nextSlab(arena: Arena): number {
  const slack = slackBytes(arena);
  if (arena.isCrowded || arena.bytesFreeInSlabs > slack) return arena.spareSlab();
  return arena.bytesFreeInChunks > slack ? arena.lastSlab() : 0;
}

function slackBytes(arena: Arena): number {
  return SLACK_BYTES + arena.blockBytes * SLACK_PART;
}
