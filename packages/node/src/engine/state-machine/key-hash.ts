/**
 * A fast hash of a key and its database, in [0, 2^31) with 30 good bits. It is unkeyed and clients can craft collisions, so use it only
 * where they are harmless.
 */
export function keyHash(buffer: Uint8Array, start: number, end: number, database = 0): number {
  let hash = (end - start) ^ (database << 24);
  let at = start;
  for (; at + 4 <= end; at += 4) {
    const word =
      buffer[at] | (buffer[at + 1] << 8) | (buffer[at + 2] << 16) | (buffer[at + 3] << 24);
    hash = Math.imul(hash ^ word, 0x9e3779b1);
    hash ^= hash >>> 15;
  }
  for (; at < end; at++) hash = Math.imul(hash ^ buffer[at], 0x85ebca6b) ^ (hash >>> 13);
  hash = Math.imul(hash ^ (hash >>> 16), 0x7feb352d);
  hash = Math.imul(hash ^ (hash >>> 15), 0x846ca68b);
  return (hash ^ (hash >>> 16)) >>> 1;
}
