/** What is looked for, as numbers of 8 bits that are multiplied with the codes of vectors. */
import type { CompactVector } from "./compact-vector.ts";

const NUMBER_MAX = 127;
/** The codes themselves are multiplied, without the 15 that each level lies below twice its code. */
const LEVEL_OFFSET = 15;

export class CompactQuery {
  readonly numbers: Int8Array;
  /** What the doubled product with the codes has too much. */
  offset = 0;
  /** Makes similarities of what is found; the order is the same without it. */
  factor = 0;
  /** Between what is looked for and these numbers, at most. */
  errorAngle = 0;
  /** Of what is found the very nearest alone matters. */
  wantsBest = false;

  constructor(dimensions: number) {
    this.numbers = new Int8Array(dimensions);
  }

  /** @param numbers of length 1 */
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
      // Math.round asks of each whether it goes up, which no processor can guess.
      const number = Math.floor(numbers[dimension] * steps + 0.5) | 0;
      this.numbers[dimension] = number;
      sum += number;
      squares += number * number;
    }
    this.offset = LEVEL_OFFSET * sum;
    this.factor = 1 / Math.sqrt(squares);
    this.errorAngle = Math.asin(Math.sqrt(this.numbers.length) / 2 / steps);
  }

  /** Looks for what is near a vector that is there in its compact form only. */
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
