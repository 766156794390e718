/** The limits of seed discovery. */

/** The limit on addresses from one lookup of all seeds. A single name can resolve to any number. */
export const PLACES_MAX = 64;
/** The limit on records used per SRV name. */
export const SERVICE_RECORDS_MAX = 64;
/** The timeout for all DNS queries of one seed. */
export const LOOKUP_TIMEOUT_MS = 5000;
/** The debounce delay for changes of the file, because one save causes many events. */
export const FILE_SETTLES_MS = 50;
export const FILE_BYTES_MAX: number = 64 * 1024;
/** The limit on seeds read from the file. */
export const FILE_SEEDS_MAX = 64;
