/**
 * An upper bound on a value's decompressed size, found without parsing it. Anything that looks like the header of a
 * compressed string counts as one. So the bound holds for every type and for corrupt input, and overestimates random
 * bytes by a quarter.
 *
 *   | 0xc3 | compressed length | length | compressed bytes, which must start with a literal run |
 */
import { LITERAL_LENGTHS, LZF_GROWTH_MAX } from "./lzf.ts";

const COMPRESSED = 0xc3;
const LENGTH_32 = 0x80;
const LENGTH_64 = 0x81;
/**
 * Checking this many headers takes a few milliseconds, and 16 MiB of random bytes have as many. Beyond it, the worst
 * case is assumed.
 */
export const HEADS_MAX = 65_536;

export function unpackedLengthMax(bytes: Buffer): number {
  const lengthMax = bytes.length * LZF_GROWTH_MAX;
  let length = bytes.length;
  let heads = 0;
  for (let at = bytes.indexOf(COMPRESSED); at >= 0; at = bytes.indexOf(COMPRESSED, at + 1)) {
    if (++heads > HEADS_MAX) return lengthMax;
    length += claimedLength(bytes, at + 1);
  }
  return Math.min(length, lengthMax);
}

/** Returns 0 if the bytes cannot be a valid compressed string. */
function claimedLength(bytes: Buffer, packedLengthAt: number): number {
  const lengthAt = endOfLength(bytes, packedLengthAt);
  const packedAt = endOfLength(bytes, lengthAt);
  if (packedAt >= bytes.length || bytes[packedAt] >= LITERAL_LENGTHS) return 0;
  const packedLength = lengthIn(bytes, packedLengthAt, lengthAt);
  const length = lengthIn(bytes, lengthAt, packedAt);
  const isPossible =
    packedLength <= bytes.length - packedAt && length <= packedLength * LZF_GROWTH_MAX;
  return isPossible ? length : 0;
}

/** Returns at least `bytes.length` if there is no valid length at `at`. */
function endOfLength(bytes: Buffer, at: number): number {
  if (at >= bytes.length) return at;
  const first = bytes[at];
  if (first < LENGTH_32) return at + (first < 0x40 ? 1 : 2);
  if (first === LENGTH_32) return at + 5;
  return first === LENGTH_64 ? at + 9 : bytes.length;
}

function lengthIn(bytes: Buffer, start: number, end: number): number {
  let length = bytes[start] < LENGTH_32 ? bytes[start] & 0x3f : 0;
  for (let at = start + 1; at < end; at++) length = length * 256 + bytes[at];
  return length;
}
