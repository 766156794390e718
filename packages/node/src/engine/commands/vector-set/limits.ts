/** Size limits of vector sets. */

/** Applies before and after REDUCE, as in Redis. */
export const DIMENSIONS_MAX = 65_536;
/** Redis has no limit of its own for names and attributes. */
export const NAME_BYTES_MAX: number = 64 * 1024;
export const ATTRIBUTE_BYTES_MAX: number = 1024 * 1024;

/** The range of M (links per element) that Redis accepts. */
export const LINKS_MIN = 4;
export const LINKS_MAX = 4096;
export const LINKS_DEFAULT = 16;
/** The largest EF (exploration factor) that Redis accepts. */
export const EXPLORED_MAX = 1_000_000;
export const COUNT_DEFAULT = 10;
