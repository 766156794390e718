/** Size and time limits for certificates. Administrators supply the files, but one wrong path could name a huge file. */

/** For a certificate, a key, a passphrase or one file of a CA directory. */
export const FILE_BYTES_MAX: number = 1024 * 1024;
/** For a CA bundle, which may be a system's entire trust store. */
export const AUTHORITY_FILE_BYTES_MAX: number = 16 * 1024 * 1024;
/** About a million revoked certificates. */
export const REVOCATION_FILE_BYTES_MAX: number = 64 * 1024 * 1024;
/** Revocation files up to this size are parsed on the main thread, in 5 ms. Larger ones use a worker. */
export const REVOCATION_BYTES_AT_ONCE: number = 256 * 1024;
/** Per file, and for all CA files together. */
export const CERTIFICATES_MAX = 10_000;
/** Per CA directory. */
export const AUTHORITY_FILES_MAX = 10_000;
export const REVOCATION_LISTS_MAX = 1000;
/** Includes the leaf and the trust anchor. OpenSSL's default is 100, and real chains have about 4. */
export const CHAIN_LENGTH_MAX = 10;
/** The number of presented certificates that path building considers. */
export const PRESENTED_MAX = 32;
/** The number of issuers tried per verification. Cross-signed CAs create several paths. */
export const CHAIN_STEPS_MAX = 100;
/** The capacity of each cache in chain-cache.ts. */
export const REMEMBERED_MAX = 4096;
export const RSA_KEY_BITS_MIN = 2048;
/** The number of names per certificate, and the size of one. RFC 5280 allows 64 characters for a common name. */
export const NAMES_MAX = 256;
export const NAME_BYTES_MAX = 2048;
/** For the in-process handshake that tests a new certificate. */
export const PROOF_TIMEOUT_MS = 5000;
/** The debounce delay for file events, because one rotation causes many. */
export const CHANGE_SETTLES_MS = 100;
/** The pauses between retries of files that may be half written, before an error is reported. */
export const HALF_WRITTEN_PAUSES_MS: readonly number[] = [250, 250, 500, 1000, 1000, 2000];
export const EXPIRY_CHECK_MS: number = 3600 * 1000;
