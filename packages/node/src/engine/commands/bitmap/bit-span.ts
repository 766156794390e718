/** The part of a string that BITCOUNT and BITPOS look at: both ends included, negative ones counted from the end. */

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
