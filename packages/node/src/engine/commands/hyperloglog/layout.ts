/**
 * How a HyperLogLog lies in its string, byte for byte as in Redis: 16384 registers of 6 bits, which hold the longest run
 * of zeros (and the one behind it) that the hashes of their elements have had.
 *
 *   "HYLL" | encoding | 0 0 0 | estimate, 64 bits, the lowest byte first | registers
 *
 * The highest bit of the estimate says that the registers have changed since it was made.
 *
 * encoding 0, dense: 12288 bytes, each register behind the one before, from the lowest bit of a byte on.
 * encoding 1, sparse: runs of equal registers.
 *
 *   00nnnnnn            n + 1 registers of 0
 *   01nnnnnn nnnnnnnn   n + 1 registers of 0
 *   1vvvvvnn            n + 1 registers of v + 1
 */

export const REGISTERS = 16384;

export const ENCODING_AT = 4;
export const ESTIMATE_AT = 8;
/** The byte whose highest bit says that the estimate is out of date. */
export const STALE_AT = 15;
export const STALE = 0x80;
export const HEADER_BYTES = 16;

export const DENSE = 0;
export const SPARSE = 1;
export const DENSE_BYTES: number = HEADER_BYTES + (REGISTERS * 6) / 8;

/** No sparse one that says something of each register once is longer. */
export const VALID_SPARSE_BYTES_MAX: number = HEADER_BYTES + REGISTERS * 2;

export const CORRUPTED = "INVALIDOBJ Corrupted HLL object detected";
