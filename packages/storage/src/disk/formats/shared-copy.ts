/**
 * Copies `source` to `target[at...]`, where either may be memory that threads share. `set` copies such memory a byte at a time
 * unless both lie at the same place within a word. Buffer's `copy` has the C library do it, but for a whole array, which it
 * leaves to `set`: so the first byte goes alone.
 */
export function copyShared(source: Uint8Array, target: Uint8Array, at: number): void {
  if (at + source.length > target.length) throw new RangeError("The bytes do not fit there");
  if (source.length === 0) return;
  target[at] = source[0]!;
  Buffer.prototype.copy.call(source, target, at + 1, 1);
}
