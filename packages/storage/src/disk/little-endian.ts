/**
 * Little-endian integers in byte arrays. They avoid DataView and BigInt, because the log writer calls them for every entry, on both
 * ordinary and shared memory. 64-bit values are safe integers (below 2^53). A larger value on disk is corrupt and fails validation.
 */

const twoTo32 = 4_294_967_296;

export function writeU16(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value;
  bytes[at + 1] = value >>> 8;
}

export function readU16(bytes: Uint8Array, at: number): number {
  return bytes[at] | (bytes[at + 1] << 8);
}

export function writeU32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value;
  bytes[at + 1] = value >>> 8;
  bytes[at + 2] = value >>> 16;
  bytes[at + 3] = value >>> 24;
}

export function readU32(bytes: Uint8Array, at: number): number {
  return (bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24)) >>> 0;
}

export function writeU64(bytes: Uint8Array, at: number, value: number): void {
  writeU32(bytes, at, value % twoTo32);
  writeU32(bytes, at + 4, Math.floor(value / twoTo32));
}

export function readU64(bytes: Uint8Array, at: number): number {
  return readU32(bytes, at + 4) * twoTo32 + readU32(bytes, at);
}
