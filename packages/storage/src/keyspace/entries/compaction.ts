/**
 * When entries are moved, so that an arena takes little more than they do. What goes leaves holes on three levels:
 *
 *   free blocks in slabs      serve their size class only      a slab is emptied into the others of its class
 *   free slabs in chunks      serve this arena only            the last slab is emptied, until its chunk goes
 *   free chunks in regions    the same                         a chunk of the newest region is copied, until that goes
 *
 * Holes are closed as they come, before each write: so the work follows what the write before has freed. No answer depends on it.
 */
import type { Arena, BlockMoved } from "./arena.ts";

/** Holes that stay, in slabs and again in chunks. More than a slab of each class and the rests of all, which can not be gained. */
export const SLACK_BYTES: number = 8 * 1024 * 1024;
/** And this part of what the entries take. */
export const SLACK_PART: number = 1 / 32;
/** Emptied at once. */
export const COMPACTED_SLABS_MAX = 16;
/** Behind so many no other slab is begun, unless addresses run out: some hundred µs. */
export const MOVED_BLOCKS_MAX = 1024;

export function needsCompaction(arena: Arena): boolean {
  const holeBytes = Math.max(arena.bytesFreeInSlabs, arena.bytesFreeInChunks);
  return holeBytes > slackBytes(arena) || arena.isCrowded || arena.hasSpareRegion;
}

/** A bounded part of it. */
export function compact(arena: Arena, moved: BlockMoved): void {
  let blocks = 0;
  for (let left = COMPACTED_SLABS_MAX; left > 0; left--) {
    const slab = blocks < MOVED_BLOCKS_MAX || arena.isCrowded ? nextSlab(arena) : 0;
    if (slab === 0) break;
    blocks += arena.empty(slab, moved);
  }
  if (arena.hasSpareRegion) arena.leaveNewestRegion();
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
