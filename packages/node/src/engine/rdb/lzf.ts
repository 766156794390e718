/**
 * Undoes LZF, by which Redis compresses strings. The bytes are a row of
 *
 *   000lllll                     l + 1 bytes follow as they are
 *   lllddddd dddddddd            l + 2 bytes again that stand d + 1 bytes before the end of what there is (l from 1 to 6)
 *   111ddddd llllllll dddddddd   l + 9 bytes again
 */
export const LITERAL_LENGTHS = 32;
const LONG_RUN = 7;
const WORD_BYTES = 4;
/** Three bytes bring 264 at most: a length that claims more is not true. */
export const LZF_GROWTH_MAX = 88;

/** Null when the bytes are no such row, or not one of `length` bytes. */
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
      // One by one: the bytes may reach into those that are being written.
      for (let at = to; at < end; at++) out[at] = out[at - distance];
    }
    to = end;
  }
  return to === length ? out : null;
}

/** May write up to three bytes behind `end`, which the next run overwrites. */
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
