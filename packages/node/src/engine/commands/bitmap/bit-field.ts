/**
 * Reads and writes integers of 1 to 64 bits at any bit offset of a string, most significant bit first. Fields of up to
 * 48 bits use doubles. Wider fields and large operands use BigInt.
 */

/** A BITFIELD encoding, such as `u8` or `i16`. */
export interface FieldType {
  readonly isSigned: boolean;
  readonly width: number;
}

export type Overflow = "wrap" | "sat" | "fail";

/** The sum of two numbers of this width is exact in a double. */
export const SMALL_FIELD_BITS = 48;
const LOW_HALF_BITS = 32;

/** Reads `width` (at most 53) bits at `offset` of the string `buffer[start, end)`. Bits past its end are 0. */
export function readBits(
  buffer: Uint8Array,
  start: number,
  end: number,
  offset: number,
  width: number,
): number {
  let at = start + Math.floor(offset / 8);
  let skipped = offset % 8;
  let left = width;
  let value = 0;
  while (left > 0) {
    const taken = Math.min(8 - skipped, left);
    const byte = at < end ? buffer[at] : 0;
    const part = (byte >>> (8 - skipped - taken)) & ((1 << taken) - 1);
    value = value * (1 << taken) + part;
    left -= taken;
    skipped = 0;
    at++;
  }
  return value;
}

/** Writes the lowest `width` (at most 53) bits of the non-negative `value` at `offset`. */
export function writeBits(
  buffer: Uint8Array,
  start: number,
  offset: number,
  width: number,
  value: number,
): void {
  let end = offset + width;
  let left = width;
  let rest = value;
  while (left > 0) {
    const behind = (8 - (end % 8)) % 8;
    const taken = Math.min(8 - behind, left);
    const mask = (1 << taken) - 1;
    const at = start + Math.ceil(end / 8) - 1;
    const part = rest % (1 << taken);
    buffer[at] = (buffer[at] & ~(mask << behind)) | (part << behind);
    rest = Math.floor(rest / (1 << taken));
    end -= taken;
    left -= taken;
  }
}

/** `readBits` for any width. */
export function readWideBits(
  buffer: Uint8Array,
  start: number,
  end: number,
  offset: number,
  width: number,
): bigint {
  if (width <= SMALL_FIELD_BITS) return BigInt(readBits(buffer, start, end, offset, width));
  const highBits = width - LOW_HALF_BITS;
  const high = readBits(buffer, start, end, offset, highBits);
  const low = readBits(buffer, start, end, offset + highBits, LOW_HALF_BITS);
  return (BigInt(high) << 32n) | BigInt(low);
}

/** `writeBits` for any width. The value is truncated to the width. */
export function writeWideBits(
  buffer: Uint8Array,
  start: number,
  offset: number,
  width: number,
  value: bigint,
): void {
  const bits = BigInt.asUintN(width, value);
  if (width <= SMALL_FIELD_BITS) {
    writeBits(buffer, start, offset, width, Number(bits));
    return;
  }
  const highBits = width - LOW_HALF_BITS;
  writeBits(buffer, start, offset, highBits, Number(bits >> 32n));
  writeBits(buffer, start, offset + highBits, LOW_HALF_BITS, Number(bits & 0xffff_ffffn));
}

/** Applies the overflow mode for a field of up to 48 bits. Returns NaN if the value does not fit and the mode is `fail`. */
export function fitSmall(value: number, type: FieldType, overflow: Overflow): number {
  const span = 2 ** type.width;
  const lowest = type.isSigned ? -span / 2 : 0;
  const highest = lowest + span - 1;
  if (value >= lowest && value <= highest) return value;
  if (overflow === "fail") return NaN;
  if (overflow === "sat") return value > highest ? highest : lowest;
  return value - Math.floor((value - lowest) / span) * span;
}

/** `fitSmall` for any width, with null instead of NaN. */
export function fitWide(value: bigint, type: FieldType, overflow: Overflow): bigint | null {
  const width = BigInt(type.width);
  const highest = (1n << (type.isSigned ? width - 1n : width)) - 1n;
  const lowest = type.isSigned ? -highest - 1n : 0n;
  if (value >= lowest && value <= highest) return value;
  if (overflow === "fail") return null;
  if (overflow === "sat") return value > highest ? highest : lowest;
  return type.isSigned ? BigInt.asIntN(type.width, value) : BigInt.asUintN(type.width, value);
}
