/**
 * The checksum of RDB files: reflected CRC-64 with the Jones polynomial (0xad93d23594c935a9) and initial value 0. It
 * uses two 32-bit halves, because BigInt would be a hundred times slower.
 */
const POLYNOMIAL_HIGH = 0x95ac9329;
const POLYNOMIAL_LOW = 0xac4bc9b5;
const SLICES = 8;
/** A view of a short array would make V8 move its bytes off the heap. */
const NO_WORDS = new DataView(new ArrayBuffer(0));

/** Entry `256 * n + byte` is the checksum of that byte followed by n zero bytes. */
const { high: HIGH, low: LOW } = makeTables();

export class Crc64 {
  #high = 0;
  #low = 0;

  update(bytes: Uint8Array, start: number, end: number): void {
    let high = this.#high;
    let low = this.#low;
    let at = start;
    // Eight bytes at a time ("slicing by 8"): their table lookups do not depend on each other.
    const words = end - at < SLICES ? NO_WORDS : new DataView(bytes.buffer, bytes.byteOffset, end);
    for (; at + SLICES <= end; at += SLICES) {
      low ^= words.getInt32(at, true);
      high ^= words.getInt32(at + 4, true);
      const nextLow = lookUp(LOW, 4, low) ^ lookUp(LOW, 0, high);
      high = lookUp(HIGH, 4, low) ^ lookUp(HIGH, 0, high);
      low = nextLow;
    }
    for (; at < end; at++) {
      const index = (low ^ bytes[at]) & 0xff;
      low = ((low >>> 8) | (high << 24)) ^ LOW[index];
      high = (high >>> 8) ^ HIGH[index];
    }
    this.#high = high;
    this.#low = low;
  }

  /** Writes the checksum as a file stores it: eight bytes, little-endian. */
  digest(bytes: Buffer = Buffer.alloc(8), at = 0): Buffer {
    bytes.writeInt32LE(this.#low, at);
    bytes.writeInt32LE(this.#high, at + 4);
    return bytes;
  }

  /** Whether `bytes` has the digest at `at`. */
  matches(bytes: Buffer, at: number): boolean {
    return bytes.readInt32LE(at) === this.#low && bytes.readInt32LE(at + 4) === this.#high;
  }
}

/** Looks up the four bytes of a word that `behind` more bytes follow. */
function lookUp(table: Int32Array, behind: number, word: number): number {
  const first = behind << 8;
  return (
    table[first + 768 + (word & 0xff)] ^
    table[first + 512 + ((word >>> 8) & 0xff)] ^
    table[first + 256 + ((word >>> 16) & 0xff)] ^
    table[first + (word >>> 24)]
  );
}

function makeTables(): { readonly high: Int32Array; readonly low: Int32Array } {
  const tables = { high: new Int32Array(256 * SLICES), low: new Int32Array(256 * SLICES) };
  for (let byte = 0; byte < 256; byte++) {
    let high = 0;
    let low = byte;
    for (let bit = 0; bit < 8; bit++) {
      const isOdd = (low & 1) === 1;
      low = (low >>> 1) | (high << 31);
      high >>>= 1;
      if (isOdd) {
        low ^= POLYNOMIAL_LOW;
        high ^= POLYNOMIAL_HIGH;
      }
    }
    tables.high[byte] = high;
    tables.low[byte] = low;
  }
  for (let at = 256; at < 256 * SLICES; at++) {
    const high = tables.high[at - 256];
    const low = tables.low[at - 256];
    tables.low[at] = ((low >>> 8) | (high << 24)) ^ tables.low[low & 0xff];
    tables.high[at] = (high >>> 8) ^ tables.high[low & 0xff];
  }
  return tables;
}
