/** A mutable 64-bit integer in two halves, which is exact and avoids an allocation per value. Its text form is Redis' canonical one. */
import { INTEGER_TEXT_BYTES_MAX, isCanonicalInteger } from "../canonical-integer.ts";

const TWO_32 = 0x100000000;
/** A double represents an integer of up to this many characters exactly, including the sign. */
const SMALL_TEXT_BYTES_MAX = 15;
const MINUS = 0x2d;
const DIGIT_0 = 0x30;
/** The bound on the high half of integers between -2^53 and 2^53. */
const SAFE_HIGH = 0x200000;

export class Int64 {
  /** Signed. */
  high = 0;
  /** The low 32 bits, as a signed number. */
  low = 0;

  /** Parses `bytes[start, end)`. Returns false if it is not a canonical integer. */
  read(bytes: Uint8Array, start: number, end: number): boolean {
    if (end - start > INTEGER_TEXT_BYTES_MAX || !isCanonicalInteger(bytes, start, end))
      return false;
    if (end - start > SMALL_TEXT_BYTES_MAX) {
      const value = BigInt(String.fromCharCode(...bytes.subarray(start, end)));
      this.high = Number(value >> 32n);
      this.low = Number(BigInt.asIntN(32, value));
      return true;
    }
    const isNegative = bytes[start] === MINUS;
    let value = 0;
    for (let at = isNegative ? start + 1 : start; at < end; at += 1) {
      value = value * 10 + bytes[at] - DIGIT_0;
    }
    if (isNegative) value = -value;
    this.high = Math.floor(value / TWO_32);
    this.low = value | 0;
    return true;
  }

  /** Writes the decimal form (at most 20 bytes) and returns its end offset. */
  write(buffer: Buffer, at: number): number {
    const { high, low } = this;
    if (high >= SAFE_HIGH || high < -SAFE_HIGH) {
      const value = (BigInt(high) << 32n) | BigInt(low >>> 0);
      return at + buffer.write(value.toString(), at, "latin1");
    }
    let rest = high * TWO_32 + (low >>> 0);
    let from = at;
    if (rest < 0) {
      buffer[from] = MINUS;
      from += 1;
      rest = -rest;
    }
    let end = from + 1;
    for (let bound = 10; rest >= bound; bound *= 10) end += 1;
    for (let digit = end - 1; digit >= from; digit -= 1) {
      const next = Math.floor(rest / 10);
      buffer[digit] = DIGIT_0 + (rest - next * 10);
      rest = next;
    }
    return end;
  }
}
