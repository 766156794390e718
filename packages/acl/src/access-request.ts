/**
 * The input of an access check. The caller refills one object for every request, and arguments are referenced by offset, so a check
 * allocates nothing.
 */

/** The access that a request needs to a key. As in Redis 7, the key specification's `access` flag means read, and the others write. */
export const KeyAccess = {
  None: 0,
  Read: 1,
  Write: 2,
  ReadWrite: 3,
  /** The keys cannot be determined. No pattern is enough, so the user must have access to all keys. */
  Unknown: 4,
  /** Reads every key, as a backup does. It needs a pattern that allows reading all keys. */
  ReadAll: 5,
} as const;
export type KeyAccess = (typeof KeyAccess)[keyof typeof KeyAccess];

/** Databases are named by a mask, in which bit n stands for database n. */
export const DATABASE_COUNT = 16;
export const ALL_DATABASES: number = 2 ** DATABASE_COUNT - 1;

export interface AccessRequest {
  /** The ID of the command, or of the sub-command if there is one. */
  commandId: number;
  /** The buffer that holds the arguments. */
  buffer: Uint8Array;
  /** The range of argument 1, for rules like `+select|0`. Both offsets are 0 if the request has no argument. */
  firstArgumentStart: number;
  firstArgumentEnd: number;
  /** The mask of the databases that the request uses, or 0 if it touches no data. */
  databases: number;
  keyCount: number;
  /** The range of each key in `buffer`, and its `KeyAccess`. Each array has at least `keyCount` elements. */
  keyStarts: Int32Array;
  keyEnds: Int32Array;
  keyAccess: Uint8Array;
  channelCount: number;
  channelStarts: Int32Array;
  channelEnds: Int32Array;
  /** Set for PSUBSCRIBE, whose patterns must equal an allowed pattern literally. */
  channelsArePatterns: boolean;
}

/**
 * The result of a check. If every selector denies the request, the verdict with the highest number is reported, as in
 * Redis.
 */
export const Verdict = { Allowed: 0, Command: 1, Key: 2, Channel: 3, Database: 4 } as const;
export type Verdict = (typeof Verdict)[keyof typeof Verdict];
