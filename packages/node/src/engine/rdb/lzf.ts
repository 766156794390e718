/** LZF, with which Redis compresses strings. */

const COMPRESSED = 0xc3;
const LENGTH_32 = 0x80;
const LENGTH_64 = 0x81;
/**
 * Checking this many headers takes a few milliseconds, and 16 MiB of random bytes have as many. Beyond it, the worst
 * case is assumed.
 */
export const HEADS_MAX = 65_536;

/**
 * An upper bound on a value's decompressed size, found without parsing it. Anything that looks like the header of a
 * compressed string counts as one. So the bound holds for every type and for corrupt input, and overestimates random
 * bytes by a quarter.
 *
 *   | 0xc3 | compressed length | length | compressed bytes, which must start with a literal run |
 */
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

/**
 * Decompresses LZF, which Redis uses for strings. The input is a sequence of:
 *
 *   000lllll                     l + 1 literal bytes follow
 *   lllddddd dddddddd            copy l + 2 bytes from d + 1 bytes back (l from 1 to 6)
 *   111ddddd llllllll dddddddd   copy l + 9 bytes
 */
const LITERAL_LENGTHS = 32;
const LONG_RUN = 7;
const WORD_BYTES = 4;
/** Three bytes expand to at most 264, so a larger claimed length is invalid. */
export const LZF_GROWTH_MAX = 88;

/** Returns null if the input is invalid or does not expand to `length` bytes. */
export function undoLzf(packed: Uint8Array, length: number): Buffer | null {
  if (length > packed.length * LZF_GROWTH_MAX) return null;
  const out = Buffer.allocUnsafe(length);
  const source = new DataView(packed.buffer, packed.byteOffset, packed.length);
  const target = new DataView(out.buffer, out.byteOffset, length);
  const packedLength = packed.length;
  let from = 0;
  let to = 0;
  while (from < packedLength) {
    const control = packed[from++];
    if (control < LITERAL_LENGTHS) {
      const count = control + 1;
      const end = to + count;
      if (from + count > packedLength || end > length) return null;
      if (from + count + WORD_BYTES <= packedLength && end + WORD_BYTES <= length) {
        copyWords(source, from, target, to, end);
      } else {
        for (let at = 0; at < count; at++) out[to + at] = packed[from + at];
      }
      from += count;
      to = end;
      continue;
    }
    let count = (control >>> 5) + 2;
    if (control >>> 5 === LONG_RUN) count += packed[from++] ?? 0;
    const distance = ((control & 0x1f) << 8) + (packed[from++] ?? 0) + 1;
    const end = to + count;
    if (from > packedLength || distance > to || end > length) return null;
    if (distance >= WORD_BYTES && end + WORD_BYTES <= length) {
      copyWords(target, to - distance, target, to, end);
    } else {
      // Byte by byte, because the source may overlap the output.
      for (let at = to; at < end; at++) out[at] = out[at - distance];
    }
    to = end;
  }
  return to === length ? out : null;
}

/** May write up to three bytes past `end`, which the next run overwrites. */
function copyWords(
  source: DataView,
  from: number,
  target: DataView,
  to: number,
  end: number,
): void {
  for (let at = to; at < end; at += WORD_BYTES) {
    target.setInt32(at, source.getInt32(from + at - to, true), true);
  }
}
