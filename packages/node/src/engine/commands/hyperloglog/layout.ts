/**
 * The HyperLogLog string format, byte for byte as in Redis. Each of the 16384 6-bit registers holds the longest run of
 * zero bits in its elements' hashes, plus one.
 *
 *   "HYLL" | encoding | 0 0 0 | cached estimate, 64 bits, little-endian | registers
 *
 * The estimate's highest bit is set if the registers have changed since it was computed.
 *
 * encoding 0, dense: 12288 bytes of packed registers, starting at the lowest bit of a byte.
 * encoding 1, sparse: runs of equal registers.
 *
 *   00nnnnnn            n + 1 registers of 0
 *   01nnnnnn nnnnnnnn   n + 1 registers of 0
 *   1vvvvvnn            n + 1 registers of v + 1
 */

export const REGISTERS = 16384;

export const ENCODING_AT = 4;
export const ESTIMATE_AT = 8;
/** The byte whose highest bit marks the cached estimate as stale. */
export const STALE_AT = 15;
export const STALE = 0x80;
export const HEADER_BYTES = 16;

export const DENSE = 0;
export const SPARSE = 1;
export const DENSE_BYTES: number = HEADER_BYTES + (REGISTERS * 6) / 8;

/** The longest valid sparse value: two bytes per register. */
export const VALID_SPARSE_BYTES_MAX: number = HEADER_BYTES + REGISTERS * 2;

export const CORRUPTED = "INVALIDOBJ Corrupted HLL object detected";
