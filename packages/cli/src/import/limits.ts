/** The maximum size of a value, in the keyspace and for `proto-max-bulk-len`. */
export const VALUE_BYTES_MAX: number = 512 * 1024 * 1024;

/** The number of databases in a cluster. */
export const DATABASES = 16;

/** The number of keys that are listed, copied or compared in one step. */
export const KEYS_AT_ONCE = 2000;

/** The RDB version and checksum at the end of a DUMP payload. */
export const FOOTER_BYTES = 10;
