/**
 * Parses bit offsets and ranges. Bit 0 is the most significant bit of the first byte, and the highest offset is 2^32 -
 * 1.
 */
import { parseInteger, parseSmallInteger } from "../arguments/integer.ts";
import type { KeyContext } from "../command.ts";
import { STRING_BYTES_MAX } from "../string/value.ts";

const BITS_MAX = STRING_BYTES_MAX * 8;
const BAD_OFFSET = "ERR bit offset is not an integer or out of range";
const HASH = 0x23;

/** Returned instead of an offset after an error reply has been written. */
export const NO_OFFSET = -1;

/** Parses argument `index` as an offset in bits. */
export function readBitOffset(context: KeyContext, index: number): number {
  const { argv, reply } = context;
  const offset = parseSmallInteger(argv.buffer, argv.starts[index], argv.ends[index]);
  // This test also fails for NaN.
  if (offset >= 0 && offset < BITS_MAX) return offset;
  reply.error(BAD_OFFSET);
  return NO_OFFSET;
}

/** Like `readBitOffset`, but also accepts BITFIELD's `#N`, which means N times `width`. */
export function readFieldOffset(context: KeyContext, index: number, width: number): number {
  const { argv, reply } = context;
  const start = argv.starts[index];
  if (argv.length(index) === 0 || argv.buffer[start] !== HASH) return readBitOffset(context, index);
  const place = parseInteger(argv.buffer, start + 1, argv.ends[index]);
  if (place !== null) {
    // Redis multiplies modulo 2^64, so a huge index may wrap around to a valid offset.
    const offset = Number(BigInt.asIntN(64, BigInt(place) * BigInt(width)));
    if (offset >= 0 && offset < BITS_MAX) return offset;
  }
  reply.error(BAD_OFFSET);
  return NO_OFFSET;
}

/** Resolves the start of a range over `total` bytes or bits. A negative position counts from the end. */
export function spanStart(position: number | bigint, total: number): number {
  // Rounding is harmless: a position beyond 2^53 stays beyond any string.
  const at = Number(position);
  return Math.max(0, at < 0 ? total + at : at);
}

/** Resolves the inclusive end of a range. For an empty range, it is less than the start. */
export function spanEnd(position: number | bigint, total: number): number {
  return Math.min(total - 1, spanStart(position, total));
}

/** The range of BITCOUNT or BITPOS. Both ends are inclusive, and negative ones count from the end. */
export interface Span {
  readonly first: number | bigint;
  readonly last: number | bigint;
  readonly inBits: boolean;
}
