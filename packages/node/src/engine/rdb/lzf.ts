/**
 * Undoes LZF, by which Redis compresses strings. The bytes are a row of
 *
 *   000lllll                     l + 1 bytes follow as they are
 *   lllddddd dddddddd            l + 2 bytes again that stand d + 1 bytes before the end of what there is (l from 1 to 6)
 *   111ddddd llllllll dddddddd   l + 9 bytes again
 */
export const LITERAL_LENGTHS = 32;
const LONG_RUN = 7;
/** Three bytes bring 264 at most: a length that claims more is not true. */
export const LZF_GROWTH_MAX = 88;

/** Null when the bytes are no such row, or not one of `length` bytes. */
export function undoLzf(packed: Uint8Array, length: number): Buffer | null {
  if (length > packed.length * LZF_GROWTH_MAX) return null;
  const out = Buffer.allocUnsafe(length);
  let from = 0;
  let to = 0;
  while (from < packed.length) {
    const control = packed[from++];
    if (control < LITERAL_LENGTHS) {
      const count = control + 1;
      if (from + count > packed.length || to + count > length) return null;
      for (const end = to + count; to < end; to++) out[to] = packed[from++];
      continue;
    }
    let count = (control >>> 5) + 2;
    if (control >>> 5 === LONG_RUN) count += packed[from++] ?? 0;
    const distance = ((control & 0x1f) << 8) + (packed[from++] ?? 0) + 1;
    if (from > packed.length || distance > to || to + count > length) return null;
    // One by one: the bytes may reach into those that are being written.
    for (const end = to + count; to < end; to++) out[to] = out[to - distance];
  }
  return to === length ? out : null;
}
