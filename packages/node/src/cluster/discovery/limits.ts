/** The limits of discovery, each with its unit. */

/** Places that one look gives; a name may have any number of addresses. */
export const PLACES_MAX = 64;
/** Records of one SRV name that are followed. */
export const SERVICE_RECORDS_MAX = 64;
/** For all answers that one seed takes. */
export const LOOKUP_TIMEOUT_MS = 5000;
/** A change of the file is waited for this long to be complete: one save makes many events. */
export const FILE_SETTLES_MS = 50;
/** A file of seeds is a page, not a book. */
export const FILE_BYTES_MAX: number = 64 * 1024;
/** Seeds that are read from the file. */
export const FILE_SEEDS_MAX = 64;
