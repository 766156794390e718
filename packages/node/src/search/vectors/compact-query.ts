/** A query quantized to 8-bit integers, which are multiplied with the codes of vectors. */
import type { CompactVector } from "./compact-vector.ts";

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
