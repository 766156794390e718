/**
 * Decides when to move entries to limit an arena's fragmentation. Freed memory leaves holes at three levels:
 *
 *   free blocks in slabs      serve their size class only      a slab is emptied into the others of its class
 *   free slabs in chunks      serve this arena only            the last slab is emptied, until its chunk goes
 *   free chunks in regions    the same                         a chunk of the newest region is copied, until that goes
 *
 * Compaction runs before each write, at a rate proportional to the bytes that writes allocate and free. Otherwise a long script or
 * transaction after FLUSHDB, which cannot be interrupted, would close all holes at once. No reply depends on compaction.
 */
import { SLAB_BYTES, type Arena, type BlockMoved } from "./arena.ts";
import { CHUNK_BYTES } from "./chunk-supply.ts";

/** The free space tolerated in slabs, and again in chunks. It exceeds what cannot be reclaimed: one slab per class and the slab tails. */
export const SLACK_BYTES: number = 8 * 1024 * 1024;
/** This fraction of the allocated bytes is tolerated in addition. */
export const SLACK_PART: number = 1 / 32;
/** The most slabs that one step evacuates. */
export const COMPACTED_SLABS_MAX = 16;
/** After this many blocks (a few hundred µs), a step starts no further slab unless addresses are running out. */
const MOVED_BLOCKS_MAX = 1024;
/** The bytes that may be moved per byte allocated or freed: one for each level, and one to catch up. */
export const EARNED_PER_BYTE = 4;
/** The additional bytes that may be moved per write. */
export const EARNED_PER_WRITE_BYTES = 256;
const CREDIT_BYTES_MAX = COMPACTED_SLABS_MAX * SLAB_BYTES;

export class Compaction {
  readonly #moved: BlockMoved;
  /** The bytes that may be moved now. It is negative after moving a slab or chunk that exceeded it. */
  #creditBytes = 0;
  /** The last check found nothing to do, and no block was allocated or freed since. */
  #isCompact = false;

  constructor(moved: BlockMoved) {
    this.#moved = moved;
  }

  /** Runs before each write. */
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

/** Returns the next slab to evacuate, or 0. */
function nextSlab(arena: Arena): number {
  const slack = slackBytes(arena);
  if (arena.isCrowded || arena.bytesFreeInSlabs > slack) return arena.spareSlab();
  return arena.bytesFreeInChunks > slack ? arena.lastSlab() : 0;
}

function slackBytes(arena: Arena): number {
  return SLACK_BYTES + arena.blockBytes * SLACK_PART;
}
