/**
 * Somebody who hears what only the keyspace knows: that a key comes into being, that one which had expired goes because a
 * write takes its place, and that one is hidden from who looks for it. The bytes are valid during the call, in which nothing may be changed.
 */
export interface KeyObserver {
  /** The key `buffer[start, end)` gets a value and had none, or had expired. */
  keyMade(buffer: Uint8Array, start: number, end: number): void;
  /** What has expired under the key `buffer[start, end)` is removed. */
  keyExpired(buffer: Uint8Array, start: number, end: number): void;
  /** Somebody has looked at the key, and not seen what has expired and is still there: so many fields of it, or (0) all. */
  keyOverdue(buffer: Uint8Array, start: number, end: number, fields: number): void;
}
