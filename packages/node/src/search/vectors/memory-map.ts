/**
 * The layout of the memory in which similarities are computed. `similarity.wat` uses the same offsets.
 *
 *   0       blocks of a row u32 | bytes of a row u32 | offset of the query i32
 *   64      query, i8 each
 *   4160    slots of the rows to score, u32 each
 *   8256    scores, f32 each
 *   12352   rows
 */

export const BLOCKS_AT = 0;
export const ROW_BYTES_AT = 4;
export const OFFSET_AT = 8;
export const QUERY_AT = 64;
export const DIMENSIONS_MAX = 4096;
export const LISTED_AT = 4160;
export const LISTED_MAX = 1024;
export const SCORES_AT = 8256;
export const ROWS_AT = 12_352;
