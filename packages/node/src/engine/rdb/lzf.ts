/**
 * Decompresses LZF, which Redis uses for strings. The input is a sequence of:
 *
 *   000lllll                     l + 1 literal bytes follow
 *   lllddddd dddddddd            copy l + 2 bytes from d + 1 bytes back (l from 1 to 6)
 *   111ddddd llllllll dddddddd   copy l + 9 bytes
 */
export const LITERAL_LENGTHS = 32;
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
