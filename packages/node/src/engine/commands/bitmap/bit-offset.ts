/** How commands are told of a bit: bit 0 is the highest of the first byte, and the last one a string can have is 2^32 - 1. */
import { parseInteger, parseSmallInteger } from "../arguments/integer.ts";
import type { KeyContext } from "../command.ts";
import { STRING_BYTES_MAX } from "../string/value.ts";

const BITS_MAX = STRING_BYTES_MAX * 8;
const BAD_OFFSET = "ERR bit offset is not an integer or out of range";
const HASH = 0x23;

/** Answered instead of an offset when the client was told that it is none. */
export const NO_OFFSET = -1;

/** Argument `index` as an offset in bits. */
export function readBitOffset(context: KeyContext, index: number): number {
  const { argv, reply } = context;
  const offset = parseSmallInteger(argv.buffer, argv.starts[index], argv.ends[index]);
  // False for NaN too.
  if (offset >= 0 && offset < BITS_MAX) return offset;
  reply.error(BAD_OFFSET);
  return NO_OFFSET;
}

/** The same for BITFIELD, where `#3` is the place of the fourth field of this width. */
export function readFieldOffset(context: KeyContext, index: number, width: number): number {
  const { argv, reply } = context;
  const start = argv.starts[index];
  if (argv.length(index) === 0 || argv.buffer[start] !== HASH) return readBitOffset(context, index);
  const place = parseInteger(argv.buffer, start + 1, argv.ends[index]);
  if (place !== null) {
    // Redis multiplies within 64 bits, so a place far behind the end may come out within the string.
    const offset = Number(BigInt.asIntN(64, BigInt(place) * BigInt(width)));
    if (offset >= 0 && offset < BITS_MAX) return offset;
  }
  reply.error(BAD_OFFSET);
  return NO_OFFSET;
}

// The part of a string that BITCOUNT and BITPOS look at: both ends included, negative ones counted from the end.

/** Where a span begins, of `total` bytes or bits. */
export function spanStart(position: number | bigint, total: number): number {
  // Positions beyond 2^53 are beyond any string; as doubles they stay beyond it.
  const at = Number(position);
  return Math.max(0, at < 0 ? total + at : at);
}

/** Where it ends; before its beginning when there is nothing in it. */
export function spanEnd(position: number | bigint, total: number): number {
  return Math.min(total - 1, spanStart(position, total));
}
