/**
 * Copies `source` to `target[at...]`, either of which may be shared memory. `set` copies shared memory byte by byte unless both have
 * the same word alignment. Buffer's `copy` uses the C library, except that it falls back to `set` for a whole array. Copying the first
 * byte separately avoids that fallback.
 */
export function copyShared(source: Uint8Array, target: Uint8Array, at: number): void {
  if (at + source.length > target.length) throw new RangeError("The bytes do not fit there");
  if (source.length === 0) return;
  target[at] = source[0]!;
  Buffer.prototype.copy.call(source, target, at + 1, 1);
}
