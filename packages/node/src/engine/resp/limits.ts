/**
 * Limits on requests. Exceeding one gives Redis's error text, and each has a test in
 * test/engine/resp/decoder-limits.test.ts.
 */
export type DecoderLimits = typeof DEFAULT_LIMITS;

/**
 * `multibulkMax` is Redis's limit from before 7.0. That version raised it to 2^31-1, which lets one request of empty
 * arguments take 16 GiB of bookkeeping. A write must fit in one log batch anyway.
 */
export const DEFAULT_LIMITS = {
  /** Bytes of an inline request, or of a `*n` or `$n` line, without its line end. Redis: PROTO_INLINE_MAX_SIZE. */
  inlineBytesMax: 64 * 1024,
  /** Arguments of one request. Redis 7.0 takes up to 2^31-1; see `DEFAULT_LIMITS`. */
  multibulkMax: 1024 * 1024,
  /** Bytes of one argument: proto-max-bulk-len. */
  bulkBytesMax: 64 * 1024 * 1024,
  /** Arguments of a request on a connection that has not authenticated (CVE-2021-32675). */
  unauthenticatedMultibulkMax: 10,
  /** Bytes of one argument on a connection that has not authenticated (CVE-2021-32675). */
  unauthenticatedBulkBytesMax: 16 * 1024,
  /**
   * Bytes of a request that are buffered before its permissions are checked (`RequestGate`). Smaller requests are
   * always read whole, so that their reply does not depend on how the network split them.
   */
  uncheckedBytesMax: 16 * 1024,
};

/** For requests read from the log. A committed request must always decode, whatever the client limits are. */
export const LOG_LIMITS: Readonly<DecoderLimits> = {
  inlineBytesMax: 64 * 1024,
  multibulkMax: 2 ** 31 - 1,
  bulkBytesMax: 2 ** 31 - 1,
  unauthenticatedMultibulkMax: 10,
  unauthenticatedBulkBytesMax: 16 * 1024,
  uncheckedBytesMax: 16 * 1024,
};
