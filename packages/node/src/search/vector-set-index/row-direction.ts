/** Where the vector of an element points. Its length does not matter, and so the numbers need not be those that were sent. */
import { Quantization, type VectorSets } from "@ferrite/storage";

const FLOAT_BYTES = 4;

/** Of the element on which `sets` stands, into `numbers`. False: it has no direction. */
export function readDirection(sets: VectorSets, numbers: Float32Array): boolean {
  const { buffer, vectorStart, quantization } = sets;
  if (quantization === Quantization.Bit) {
    for (let at = 0; at < numbers.length; at++) {
      numbers[at] = (buffer[vectorStart + (at >>> 3)] >>> (at & 7)) & 1 ? 1 : -1;
    }
  } else if (quantization === Quantization.Byte) {
    for (let at = 0; at < numbers.length; at++) {
      numbers[at] = (buffer[vectorStart + at] << 24) >> 24;
    }
  } else {
    const bytes = new Uint8Array(numbers.buffer, numbers.byteOffset, numbers.byteLength);
    buffer.copy(bytes, 0, vectorStart, vectorStart + numbers.length * FLOAT_BYTES);
  }
  return hasDirection(numbers);
}

/** Zero has none, nor has what is not finite. */
export function hasDirection(numbers: Float32Array): boolean {
  let squares = 0;
  for (let at = 0; at < numbers.length; at++) squares += numbers[at] * numbers[at];
  return squares > 0 && squares < Infinity;
}
