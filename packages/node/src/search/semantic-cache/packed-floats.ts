/**
 * Numbers of 32 bits in 28, without any loss: the exponents of an embedding lie near each other.
 *
 *   | sign and fraction, 3 bytes each | how far the exponent is below the greatest, 4 bits each | far exponents, a byte each |
 *
 * Of two distances the first has the lower half of their byte. 15 says that the exponent is the next of the far ones, as that of a zero is.
 */

const REST_BYTES = 3;
const FAR = 15;
const EXPONENT_SHIFT = 23;
const SIGN = 1 << 31;
const FRACTION = 0x7f_ffff;

/** What has to be known to unpack them. */
export interface Packing {
  readonly greatestExponent: number;
  readonly farCount: number;
}

export function packedBytes(count: number, farCount: number): number {
  return count * REST_BYTES + ((count + 1) >>> 1) + farCount;
}

export function packingOf(numbers: Float32Array): Packing {
  const words = wordsOf(numbers);
  const count = words.length;
  // Without their signs the bits are in the order of their exponents.
  let greatest = 0;
  let least = ~SIGN;
  for (let place = 0; place < count; place++) {
    const size = words[place] & ~SIGN;
    if (size > greatest) greatest = size;
    if (size < least) least = size;
  }
  const greatestExponent = exponentOf(greatest);
  let farCount = 0;
  if (greatestExponent - exponentOf(least) < FAR) return { greatestExponent, farCount };
  for (let place = 0; place < count; place++) {
    if (greatestExponent - exponentOf(words[place]) >= FAR) farCount++;
  }
  return { greatestExponent, farCount };
}

/** Writes `packedBytes` from `start` on. */
export function packFloats(
  numbers: Float32Array,
  { greatestExponent, farCount }: Packing,
  bytes: Uint8Array,
  start: number,
): void {
  const words = wordsOf(numbers);
  const count = words.length;
  const view = new DataView(bytes.buffer, bytes.byteOffset + start, packedBytes(count, farCount));
  // Four bytes are written quicker than three; what comes next takes the place of the last one.
  for (let place = 0, at = 0; place < count; place++, at += REST_BYTES) {
    const word = words[place];
    view.setInt32(at, ((word & SIGN) >>> 8) | (word & FRACTION), true);
  }
  let farAt = packedBytes(count, 0);
  for (let place = 0, at = count * REST_BYTES; place < count; place += 2, at++) {
    let lower = greatestExponent - exponentOf(words[place]);
    let upper = place + 1 < count ? greatestExponent - exponentOf(words[place + 1]) : 0;
    if (lower >= FAR) {
      view.setUint8(farAt++, greatestExponent - lower);
      lower = FAR;
    }
    if (upper >= FAR) {
      view.setUint8(farAt++, greatestExponent - upper);
      upper = FAR;
    }
    view.setUint8(at, lower | (upper << 4));
  }
}

/** Fills `numbers`. False: these bytes were not packed in this way, and the numbers mean nothing. */
export function unpackFloats(
  bytes: Uint8Array,
  start: number,
  { greatestExponent, farCount }: Packing,
  numbers: Float32Array,
): boolean {
  const words = wordsOf(numbers);
  const count = words.length;
  const view = new DataView(bytes.buffer, bytes.byteOffset + start, packedBytes(count, farCount));
  let distancesAt = count * REST_BYTES;
  let farAt = packedBytes(count, 0);
  const end = farAt + farCount;
  let distances = 0;
  for (let place = 0, at = 0; place < count; place++, at += REST_BYTES) {
    distances = (place & 1) === 0 ? view.getUint8(distancesAt++) : distances >>> 4;
    let exponent = greatestExponent - (distances & FAR);
    if ((distances & FAR) === FAR) exponent = farAt < end ? view.getUint8(farAt++) : -1;
    if (exponent < 0) return false;
    // Four bytes are read quicker than three, and the distances always follow.
    const rest = view.getInt32(at, true);
    words[place] = ((rest << 8) & SIGN) | (exponent << EXPONENT_SHIFT) | (rest & FRACTION);
  }
  return farAt === end;
}

function wordsOf(numbers: Float32Array): Int32Array {
  return new Int32Array(numbers.buffer, numbers.byteOffset, numbers.length);
}

function exponentOf(word: number): number {
  return (word >>> EXPONENT_SHIFT) & 0xff;
}
