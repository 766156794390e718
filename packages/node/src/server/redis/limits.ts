/** Internal per-connection limits. Limits that users can set are in NodeConfig. Tests pass smaller values. */
export class ConnectionLimits {
  /** Reads and node-local commands (such as PING) that wait behind writes of their own connection; then decoding pauses. */
  readonly deferredCommandsMax: number = 65_536;
  /** The total bytes of deferred commands. */
  readonly deferredBytesMax: number = 64 * 1024 * 1024;
  /** Potentially slow reads that are deferred behind a single write; then decoding pauses. */
  readonly deferredLongReadsMax: number = 128;
  /** Writes in flight per connection; then decoding pauses. */
  readonly writesInFlightMax: number = 65_536;
  /** Bytes in flight, by which one connection can overshoot `maxmemory`. It is lower if others write too (`WritePath.shareBytes`). */
  readonly writeBytesInFlightMax: number = 16 * 1024 * 1024;
  /** The expected apply time of all connections' writes in flight. Beyond it, each connection gets only `PASSING_WRITE_BYTES`. */
  readonly queuedWorkMsMax: number = 100;
  /** Replies per connection that complete out of order (PUBLISH); then decoding pauses. */
  readonly heldAnswersMax: number = 4096;
  /** The total bytes of the requests whose replies are held. */
  readonly heldRequestBytesMax: number = 16 * 1024 * 1024;
  /** The bytes of a transaction's queued requests and watched keys, which together become one write. */
  readonly transactionBytesMax: number = 64 * 1024 * 1024;
  /** Watched keys per client. Every node checks each of them when the transaction runs. */
  readonly watchedKeysMax: number = 65_536;
  /** The time for all clients' requests per event loop iteration; then decoding pauses (client-turns.ts). */
  readonly requestsPerTurnMs: number = 10;
  /** Whether users that compete get shares of the node's time (monitoring/user-accounts.ts). The simulator has no real time. */
  readonly sharesTime: boolean = true;
  /** `deferredLongReadsMax` for a user that competes. */
  readonly competingLongReadsMax: number = 8;
  /** The time for writing to sockets per event loop iteration (flush-round.ts). */
  readonly sendingSliceMs: number = 20;
  /** Sockets closed per event loop iteration. Their clients count as disconnected immediately. */
  readonly closingsPerTurnMax: number = 256;
  /** Undecoded bytes held while decoding is paused; then the socket is not read, and TCP slows the client down. */
  readonly pausedInputBytesMax: number = 1024 * 1024;
  /** Replies collected before they are handed to the socket in the middle of a read event. */
  readonly outputChunkBytes: number = 256 * 1024;
  /** Reply bytes that a client has not read; then decoding pauses until it has (slow-readers.ts). */
  readonly unreadBytesMax: number = 32 * 1024 * 1024;
  /** That pause ends if the client has read nothing for this long. */
  readonly unreadRepliesMsMax: number = 2_000;
  /** That pause also ends if the undecoded input exceeds this or `client-query-buffer-limit`. */
  readonly unreadInputBytesMax: number = 64 * 1024 * 1024;
  /** Replies that may wait for a client that has never authenticated (a flood of NOAUTH must not fill memory). */
  readonly unauthenticatedOutputBytesMax: number = 64 * 1024;
  /** Query buffer of a client that has not authenticated; Redis' value. */
  readonly unauthenticatedInputBytesMax: number = 1024 * 1024;
  /** The time that a closing client gets to read its last replies. */
  readonly closeGraceMs: number = 5_000;
  /** At shutdown, clients that send a request within this time are closed right after the reply. Silent ones are closed afterwards. */
  readonly lastCallMs: number = 100;
  /** The time for pending replies in the next phase of a shutdown. */
  readonly lastAnswersMs: number = 3_000;
  /** The time that clients finally get to close their side, so that a reset does not destroy their last replies. */
  readonly partingMs: number = 250;
}

/**
 * Push messages are checked against the output buffer limit at intervals of this many bytes, and when they are sent. Redis does not count
 * the first 16 KiB at all.
 */
export const PUSHED_STEP_BYTES: number = 16 * 1024;

/** TLS handshakes in progress. Each costs this node a signature and about 50 KB, and the peer almost nothing. */
export const TLS_HANDSHAKES_MAX = 1000;
/** Handshakes per address (per /64 for IPv6), so that one peer cannot lock out the others. Local clients are exempt. */
export const TLS_HANDSHAKES_PER_ADDRESS_MAX = 500;
/** The time slice for rechecking open connections after a change of CAs or revocation lists. */
export const REVIEW_SLICE_MS = 5;
/** One failed handshake per reason is logged in this interval. The others are only counted. */
export const HANDSHAKE_LOG_INTERVAL_MS = 10_000;

/** Queued reply pieces are concatenated beyond this number, because each retains far more memory than its length. */
export const LINE_PLACES_MAX = 256;
