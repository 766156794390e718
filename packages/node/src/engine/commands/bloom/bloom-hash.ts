/** Where the bits of an item are: those of RedisBloom, so that filters can be moved. */
import { MurmurHash64 } from "../algorithms/murmur-hash.ts";

const SEED_LOW = 0x5bd1e995;
const SEED_HIGH = 0xc6a4a793;

/** Two hashes of 64 bits in unsigned halves. The bits of the item are `first + n * step`, for n from 0 on, modulo 2^64. */
export class BloomHash {
  firstLow = 0;
  firstHigh = 0;
  stepLow = 0;
  stepHigh = 0;
  readonly #hash: MurmurHash64 = new MurmurHash64();

  take(buffer: Uint8Array, start: number, end: number): void {
    const hash = this.#hash;
    hash.take(buffer, start, end, SEED_LOW, SEED_HIGH);
    const { low, high } = hash;
    hash.take(buffer, start, end, low, high);
    this.firstLow = low >>> 0;
    this.firstHigh = high >>> 0;
    this.stepLow = hash.low >>> 0;
    this.stepHigh = hash.high >>> 0;
  }
}

/** Of a number of 64 bits by a divisor of up to 2^29. */
export function remainder(high: number, low: number, divisor: number): number {
  // By 16 bits more at a time: 45 bits are exact in a double.
  const upper = rest(rest(high, divisor) * 65536 + (low >>> 16), divisor);
  return rest(upper * 65536 + (low & 0xffff), divisor);
}

/** As `%`, which is slow for what is no small integer. */
function rest(value: number, divisor: number): number {
  const left = value - Math.floor(value / divisor) * divisor;
  // The quotient may have been rounded up to the next integer.
  return left < 0 ? left + divisor : left;
}
