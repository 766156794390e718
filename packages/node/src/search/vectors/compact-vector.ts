/** Scratch space for one vector in its compact form (row-form.ts), and for a query whose 8-bit integers are multiplied with its codes. */
import { BLOCK_BYTES, type RowForm } from "./row-form.ts";

const NUMBER_MAX = 127;
/** A level is 2 * code - 15. The kernel multiplies codes and corrects for this offset afterwards. */
const LEVEL_OFFSET = 15;

export class CompactQuery {
  readonly numbers: Int8Array;
  /** Subtracted from twice the product with the codes. */
  offset = 0;
  /** Converts scores to similarities. It does not affect their order. */
  factor = 0;
  /** An upper bound on the angle between the query and its quantized form. */
  errorAngle = 0;
  /** Only the single nearest result matters. */
  wantsBest = false;

  constructor(dimensions: number) {
    this.numbers = new Int8Array(dimensions);
  }

  /** @param numbers a unit vector */
  write(numbers: Float64Array): void {
    let largest = 0;
    for (let dimension = 0; dimension < numbers.length; dimension++) {
      const size = Math.abs(numbers[dimension]);
      if (size > largest) largest = size;
    }
    const steps = NUMBER_MAX / largest;
    let sum = 0;
    let squares = 0;
    for (let dimension = 0; dimension < this.numbers.length; dimension++) {
      // `Math.round` has a branch that the CPU cannot predict.
      const number = Math.floor(numbers[dimension] * steps + 0.5) | 0;
      this.numbers[dimension] = number;
      sum += number;
      squares += number * number;
    }
    this.offset = LEVEL_OFFSET * sum;
    this.factor = 1 / Math.sqrt(squares);
    this.errorAngle = Math.asin(Math.sqrt(this.numbers.length) / 2 / steps);
  }

  /** Uses a compact vector as the query. */
  repeat(vector: CompactVector): void {
    let sum = 0;
    for (let dimension = 0; dimension < this.numbers.length; dimension++) {
      const level = vector.level(dimension);
      this.numbers[dimension] = level;
      sum += level;
    }
    this.offset = LEVEL_OFFSET * sum;
    this.factor = vector.scale;
  }
}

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
