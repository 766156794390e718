/**
 * The compact form of a vector, little-endian:
 *
 *   | codes, 4 bits a dimension | scale f32 | slack f32 | id u32 | links u32 |
 *
 * A code c from 0 to 15 represents 2c - 15. A block of 16 bytes holds 32 dimensions, the first 16 in the low halves and
 * the rest in the high halves, as `similarity.wat` unpacks them.
 * `scale` converts the product with the codes to a similarity. `slack` is the tangent of the angle between the vector
 * and its codes. `links` is the graph's link count.
 */

const BLOCK_DIMENSIONS = 32;
/** Similarities are computed two blocks at a time. */
const BLOCKS_STEP = 2;
export const BLOCK_BYTES = 16;
/** With fewer dimensions, rounding errors would not average out. */
const DIMENSIONS_MIN = 128;
export const WORD_BYTES = 4;
const TAIL_WORDS = 4;
/** A row's sample is one cache line of codes at the start of each stride that contains a whole one. */
export const SAMPLE_BYTES = 64;
/** Not a power of two, because a rotated sparse vector repeats at those periods. */
export const SAMPLE_STRIDE_BYTES = 320;

export class RowForm {
  /** Padded to whole blocks. */
  readonly dimensions: number;
  readonly blocks: number;
  /** Offsets within a row, in 4-byte words. */
  readonly scaleAt: number;
  readonly slackAt: number;
  readonly idAt: number;
  readonly linksAt: number;
  readonly words: number;

  constructor(dimensions: number) {
    const steps = Math.max(dimensions, DIMENSIONS_MIN) / BLOCK_DIMENSIONS / BLOCKS_STEP;
    this.blocks = Math.ceil(steps) * BLOCKS_STEP;
    this.dimensions = this.blocks * BLOCK_DIMENSIONS;
    this.scaleAt = (this.blocks * BLOCK_BYTES) / WORD_BYTES;
    this.slackAt = this.scaleAt + 1;
    this.idAt = this.scaleAt + 2;
    this.linksAt = this.scaleAt + 3;
    this.words = this.scaleAt + TAIL_WORDS;
  }
}
