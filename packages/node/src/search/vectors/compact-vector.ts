/** Scratch space for one vector in its compact form (row-form.ts). */
import { BLOCK_BYTES, type RowForm } from "./row-form.ts";

/**
 * The quantization step, in standard deviations, that minimizes the error of 16 levels. The components of a rotated
 * unit vector are roughly normal, with deviation 1/sqrt(n).
 */
export const CODE_STEP = 0.3352;
const CODE_MAX = 15;

export class CompactVector {
  readonly form: RowForm;
  readonly words: Uint32Array;
  readonly floats: Float32Array;
  readonly #codes: Uint8Array;

  constructor(form: RowForm) {
    this.form = form;
    this.words = new Uint32Array(form.words);
    this.floats = new Float32Array(this.words.buffer);
    this.#codes = new Uint8Array(this.words.buffer);
  }

  /** @param numbers a unit vector after `Rotation` */
  write(numbers: Float64Array): void {
    const { form } = this;
    const steps = Math.sqrt(form.dimensions) / CODE_STEP;
    let product = 0;
    let squares = 0;
    const codes = this.#codes;
    for (let at = 0; at < form.blocks * BLOCK_BYTES; at++) {
      const dimension = 2 * at - (at & (BLOCK_BYTES - 1));
      const lower = codeOf(numbers[dimension] * steps);
      const upper = codeOf(numbers[dimension + BLOCK_BYTES] * steps);
      const lowerLevel = 2 * lower - CODE_MAX;
      const upperLevel = 2 * upper - CODE_MAX;
      product += numbers[dimension] * lowerLevel + numbers[dimension + BLOCK_BYTES] * upperLevel;
      squares += lowerLevel * lowerLevel + upperLevel * upperLevel;
      codes[at] = lower | (upper << 4);
    }
    this.words.fill(0, form.scaleAt);
    this.floats[form.scaleAt] = 1 / product;
    this.floats[form.slackAt] = Math.sqrt(Math.max(0, squares / (product * product) - 1));
  }

  /** An odd number from -15 to 15. */
  level(dimension: number): number {
    return 2 * ((this.#codes[byteOf(dimension)] >> shiftOf(dimension)) & CODE_MAX) - CODE_MAX;
  }

  get scale(): number {
    return this.floats[this.form.scaleAt];
  }
}

function codeOf(steps: number): number {
  const code = (steps + 8) | 0;
  if (code < 0) return 0;
  return code > CODE_MAX ? CODE_MAX : code;
}

function byteOf(dimension: number): number {
  return (dimension >> 5) * BLOCK_BYTES + (dimension & 15);
}

function shiftOf(dimension: number): number {
  return (dimension & 16) === 0 ? 0 : 4;
}
