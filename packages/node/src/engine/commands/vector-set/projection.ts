/**
 * Redis's dimension reduction (REDUCE), a fast Hadamard transform. Output `i` is the sum of all inputs `j`, each
 * negated if `i & j` has an odd number of bits set, divided by the square root of the input dimension.
 */
import { addEffort } from "../effort.ts";
import type { RequestVector } from "./request-vector.ts";

const FLOAT_BYTES = 4;
let sums = new Float64Array(0);

/** Replaces the vector by its projection to `dimensions` components. */
export function project(vector: RequestVector, dimensions: number): void {
  const { length } = vector.numbers;
  const size = 2 ** Math.ceil(Math.log2(length));
  addEffort(size + dimensions);
  if (sums.length < size) sums = new Float64Array(size);
  sums.fill(0, length, size);
  sums.set(vector.numbers);
  for (let half = 1; half < size; half *= 2) {
    for (let start = 0; start < size; start += 2 * half) addAndSubtract(start, half);
  }
  const scale = projectionScale(length);
  const projected = vector.resize(dimensions);
  // Bits of `place` above the transform's size do not affect the sign, so the outputs repeat.
  for (let place = 0; place < dimensions; place++) projected[place] = sums[place % size] * scale;
}

/** Whether a float matrix with one row per output component equals this projection. */
export function isProjection(matrix: Buffer, inputDimensions: number, dimensions: number): boolean {
  if (matrix.length !== inputDimensions * dimensions * FLOAT_BYTES) return false;
  const scale = projectionScale(inputDimensions);
  for (let place = 0; place < inputDimensions * dimensions; place++) {
    const [row, column] = [Math.floor(place / inputDimensions), place % inputDimensions];
    const expected = hasOddOnes(row & column) ? -scale : scale;
    if (matrix.readFloatLE(place * FLOAT_BYTES) !== expected) return false;
  }
  return true;
}

/** One row of the projection matrix. */
export function projectionRow(row: number, inputDimensions: number): Buffer {
  const scale = projectionScale(inputDimensions);
  const bytes = Buffer.allocUnsafe(inputDimensions * FLOAT_BYTES);
  for (let column = 0; column < inputDimensions; column++) {
    bytes.writeFloatLE(hasOddOnes(row & column) ? -scale : scale, column * FLOAT_BYTES);
  }
  return bytes;
}

function hasOddOnes(number: number): boolean {
  let ones = number ^ (number >>> 16);
  for (let half = 8; half > 0; half >>>= 1) ones ^= ones >>> half;
  return (ones & 1) === 1;
}

/** The absolute value of every matrix element. */
function projectionScale(inputDimensions: number): number {
  return Math.fround(1 / Math.sqrt(inputDimensions));
}

function addAndSubtract(start: number, half: number): void {
  for (let at = start; at < start + half; at++) {
    const first = sums[at];
    const second = sums[at + half];
    sums[at] = first + second;
    sums[at + half] = first - second;
  }
}
