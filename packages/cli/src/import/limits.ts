/** The maximum size of a value, in the keyspace and for `proto-max-bulk-len`. */
export const VALUE_BYTES_MAX: number = 512 * 1024 * 1024;

/** The number of databases in a cluster. */
export const DATABASES = 16;
