/**
 * A vector as a row of bytes, little-endian:
 *
 *   | codes, 4 bits a dimension | scale f32 | slack f32 | id u32 | links u32 |
 *
 * A code c from 0 to 15 stands for 2c - 15. 32 dimensions are a block of 16 bytes, which have the first 16 of them in their lower
 * halves and the others in the upper ones, as `similarity.wat` takes them apart.
 *
 * `scale` makes of the product with the codes the similarity; `slack` is the tangent of the angle between the vector and its
 * codes. `links` belongs to the graph.
 */

const BLOCK_DIMENSIONS = 32;
/** Similarities are computed two blocks at a time. */
const BLOCKS_STEP = 2;
export const BLOCK_BYTES = 16;
/** With fewer, what rounding takes from one number is not made up for by others. */
const DIMENSIONS_MIN = 128;
export const WORD_BYTES = 4;
const TAIL_WORDS = 4;
/** The sample of a row: so many bytes of its codes, as the processor fetches them, at the start of each stride that has them all. */
export const SAMPLE_BYTES = 64;
/** No power of two: at those a turned vector with many zeros repeats itself. */
export const SAMPLE_STRIDE_BYTES = 320;

export class RowForm {
  /** Filled up to whole blocks. */
  readonly dimensions: number;
  readonly blocks: number;
  /** Where things are, in words of 4 bytes from the start of a row. */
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
