/**
 * The fixed limits of the audit log. Text lengths are in UTF-16 code units, each of which takes at most six bytes in a line.
 */
export const TEXT_LIMITS = {
  action: 128,
  user: 256,
  method: 64,
  address: 128,
  clientName: 256,
  fingerprint: 128,
  serial: 64,
  subject: 256,
  command: 128,
  key: 256,
  reason: 1024,
  /** `before` and `after`, each. */
  change: 4096,
} as const;

/** The number of keys listed per record. Further keys are only counted. */
export const KEYS_PER_RECORD_MAX = 32;

/** An upper bound for a line: all texts at six bytes per code unit, plus the JSON around them. */
export const LINE_BYTES_MAX: number = 128 * 1024;

/** The number of events buffered before the audit log is open. */
export const EARLY_EVENTS_MAX = 1024;

/** Limits for one file write or one delivery to a sink. */
export const BATCH_BYTES_MAX: number = 256 * 1024;
export const BATCH_RECORDS_MAX = 512;

/** The exponential backoff for failed writes and deliveries. */
export const RETRY_DELAY_MS_MIN = 100;
export const RETRY_DELAY_MS_MAX = 10_000;

/** The interval of maintenance: summaries of repeated failures, drop reports, syncs and anchors. */
export const HOUSEKEEPING_INTERVAL_MS = 250;

/** The sync interval for `audit-fsync interval`. */
export const SYNC_INTERVAL_MS = 1000;

/** Equal failures, logins and data commands are counted within a window of this length. */
export const REPEAT_WINDOW_MS = 10_000;
/** The number of address and action pairs tracked at once. The oldest is evicted first. */
export const REPEAT_KEYS_MAX = 4096;

/** The timeout for connecting to a sink and for each delivery. */
export const SINK_TIMEOUT_MS = 10_000;
/**
 * Syslog has no acknowledgements. A record counts as delivered if its connection stays open this long after the write.
 * If the connection closes sooner, the records of that period are sent again.
 */
export const SYSLOG_SETTLES_MS = 5000;
/**
 * In TLS 1.3 the client finishes the handshake before the server validates its certificate. A refusal therefore arrives later, and
 * looks like a normal close to a client that has just closed the connection itself.
 */
export const SYSLOG_REFUSES_WITHIN_MS = 1000;
/** How long `close` waits for files and sinks to drain their queues. */
export const CLOSE_TIMEOUT_MS = 3000;

/** Limits for one FERRITE.AUDIT reply. */
export const PAGE_RECORDS_MAX = 1000;
export const PAGE_BYTES_MAX: number = 512 * 1024;
/** The number of readers remembered, so that only their first read is recorded. */
export const READERS_MAX = 1024;
/** The number of connections that may block in FERRITE.AUDIT FOLLOW at once. */
export const FOLLOWERS_MAX = 64;
