/**
 * What one connection may take of the server. Limits that users set are in NodeConfig; these are internal, with a
 * name, a unit and a reason each, and tests pass smaller ones.
 */
export interface ConnectionLimits {
  /** Reads and edge commands that wait behind writes of their own connection; then decoding pauses. */
  readonly deferredCommandsMax: number;
  /** Bytes of those commands. */
  readonly deferredBytesMax: number;
  /** Of those, reads that may take long behind one and the same write; then decoding pauses. */
  readonly deferredLongReadsMax: number;
  /** Writes of one connection on their way through the log; then decoding pauses. */
  readonly writesInFlightMax: number;
  /** Bytes of those writes: by so much one connection can pass `maxmemory`. Fewer where others write, too (`WritePath.shareBytes`). */
  readonly writeBytesInFlightMax: number;
  /** What the writes of all connections on their way may take in apply; beyond it each has `PASSING_WRITE_BYTES`. */
  readonly queuedWorkMsMax: number;
  /** Answers of one connection that come later than those behind them (PUBLISH); then decoding pauses. */
  readonly heldAnswersMax: number;
  /** Bytes of their requests, which wait for other nodes. */
  readonly heldRequestBytesMax: number;
  /** Requests that one client has queued in a transaction, with the keys it watches. All of it becomes one write. */
  readonly transactionBytesMax: number;
  /** Keys that one client watches: each is looked at when the transaction runs, on every node. */
  readonly watchedKeysMax: number;
  /** Time that requests of all clients together get of a turn of the event loop; then decoding pauses (client-turns.ts). */
  readonly requestsPerTurnMs: number;
  /** Time for which clients are written to at once; the others are in the next turns (flush-round.ts). */
  readonly sendingSliceMs: number;
  /** Sockets that are closed in a turn; their clients are gone at once. */
  readonly closingsPerTurnMax: number;
  /** Undecoded bytes held while decoding is paused; then the socket is not read, and TCP slows the client down. */
  readonly pausedInputBytesMax: number;
  /** Replies collected before they are handed to the socket in the middle of a read event. */
  readonly outputChunkBytes: number;
  /** Replies that a client has not taken; then decoding pauses until it has (reply-uptake.ts). */
  readonly unreadBytesMax: number;
  /** It goes on when the client has taken nothing for so long. */
  readonly unreadPatienceMs: number;
  /** And while more undecoded bytes than these wait, or than `client-query-buffer-limit`. */
  readonly unreadInputBytesMax: number;
  /** Replies that may wait for a client that has never authenticated (a flood of NOAUTH must not fill memory). */
  readonly unauthenticatedOutputBytesMax: number;
  /** Query buffer of a client that has not authenticated; Redis' value. */
  readonly unauthenticatedInputBytesMax: number;
  /** A client that was told to go gets this long to read its last replies. */
  readonly closeGraceMs: number;
  /** When the server ends, clients that say something within this are closed right behind the reply; then the silent ones. */
  readonly lastCallMs: number;
  /** From then on, what they have asked for is answered within this, or they are cut off. */
  readonly lastAnswersMs: number;
  /** And they get this long to close their side, so that the last replies are not lost with the connection. */
  readonly partingMs: number;
}

/**
 * What a client hears is compared with its output buffer limit each time that so many bytes more of it wait, and when they are sent.
 * Redis does not count the first 16 KiB at all.
 */
export const PUSHED_STEP_BYTES: number = 16 * 1024;

/** TLS handshakes in progress: each costs this node a signature and some 50 KB, and the other side next to nothing. */
export const TLS_HANDSHAKES_MAX = 1000;
/** Of those from one address (of IPv6 its /64), so that one can not keep all others out. Not for this machine itself. */
export const TLS_HANDSHAKES_PER_ADDRESS_MAX = 500;
/** Open connections are looked at again in slices of this length after a change of authorities or revocations. */
export const REVIEW_SLICE_MS = 5;
/** Of failed handshakes of one reason, one is logged in this time; the others are counted. */
export const HANDSHAKE_LOG_INTERVAL_MS = 10_000;

export const DEFAULT_CONNECTION_LIMITS: ConnectionLimits = {
  deferredCommandsMax: 65_536,
  deferredBytesMax: 64 * 1024 * 1024,
  deferredLongReadsMax: 128,
  writesInFlightMax: 65_536,
  writeBytesInFlightMax: 16 * 1024 * 1024,
  queuedWorkMsMax: 100,
  heldAnswersMax: 4096,
  heldRequestBytesMax: 16 * 1024 * 1024,
  transactionBytesMax: 64 * 1024 * 1024,
  watchedKeysMax: 65_536,
  requestsPerTurnMs: 10,
  sendingSliceMs: 20,
  closingsPerTurnMax: 256,
  pausedInputBytesMax: 1024 * 1024,
  outputChunkBytes: 256 * 1024,
  unreadBytesMax: 32 * 1024 * 1024,
  unreadPatienceMs: 2_000,
  unreadInputBytesMax: 64 * 1024 * 1024,
  unauthenticatedOutputBytesMax: 64 * 1024,
  unauthenticatedInputBytesMax: 1024 * 1024,
  closeGraceMs: 5_000,
  lastCallMs: 100,
  lastAnswersMs: 3_000,
  partingMs: 250,
};

/** Pieces that wait in a line of answers while the kernel is behind; then they are joined. Each holds far more memory than its few bytes. */
export const LINE_PLACES_MAX = 256;
