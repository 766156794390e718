/** Expiry times for the recorded data. */

/** 2100-01-01: long after every run of the test. */
export const FAR_MS = 4_102_444_800_000;
/** A TTL that has passed before any test opens the directory. */
export const SOON_MS = 60_000;
