/** The parts of a block's address (arena.ts). */

/** Address to chunk number. */
export const CHUNK_SHIFT = 17;
/** The part of an address inside its chunk, in units. */
export const UNIT_MASK = 0x1ffff;
export const SLAB_SHIFT = 13;
export const SLAB_MASK = 0x1fff;
