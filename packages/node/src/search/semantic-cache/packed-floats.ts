/**
 * Packs float32 values losslessly into about 28 bits each, using the fact that an embedding's exponents are close
 * together.
 *
 *   | sign and fraction, 3 bytes each | distances, 4 bits each | far exponents, a byte each |
 *
 * A distance is how far a number's exponent is below the greatest one. The first of two distances is in the low half of
 * their byte. A distance of 15 or more, as for a zero, is stored as 15, and the exponent itself is the next far
 * exponent.
 */

const REST_BYTES = 3;
const FAR = 15;
const EXPONENT_SHIFT = 23;
const SIGN = 1 << 31;
const FRACTION = 0x7f_ffff;

/** The parameters needed for unpacking. */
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
  // Without the sign, the bit patterns sort by exponent.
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

/** Writes `packedBytes` bytes at `start`. */
export function packFloats(
  numbers: Float32Array,
  { greatestExponent, farCount }: Packing,
  bytes: Uint8Array,
  start: number,
): void {
  const words = wordsOf(numbers);
  const count = words.length;
  const view = new DataView(bytes.buffer, bytes.byteOffset + start, packedBytes(count, farCount));
  // Writing four bytes is faster than three; the next write overwrites the fourth.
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

/** Fills `numbers`. Returns false if the bytes are invalid, which leaves garbage in `numbers`. */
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
    // Reading four bytes is faster than three, and stays in bounds because the distances follow.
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
