/** How large vector sets and their parts may be. */

/** Numbers of a vector, sent or kept; as in Redis. */
export const DIMENSIONS_MAX = 65_536;
/** Redis has no limit of its own for names and attributes. */
export const NAME_BYTES_MAX: number = 64 * 1024;
export const ATTRIBUTE_BYTES_MAX: number = 1024 * 1024;

/** Links of an element (M), as Redis takes them. */
export const LINKS_MIN = 4;
export const LINKS_MAX = 4096;
export const LINKS_DEFAULT = 16;
/** Elements that are looked at on the way (EF), as Redis takes them. */
export const EXPLORED_MAX = 1_000_000;
export const COUNT_DEFAULT = 10;
