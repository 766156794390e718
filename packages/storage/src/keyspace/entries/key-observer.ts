/**
 * Receives events that only the keyspace can detect: a key is created, a write removes an expired key, or a lookup skips expired data. The
 * key's bytes are valid only during the call, which must not modify the keyspace.
 */
export interface KeyObserver {
  /** A key that was missing or expired gets a value. */
  keyMade(buffer: Uint8Array, start: number, end: number): void;
  /** An expired key is removed. */
  keyExpired(buffer: Uint8Array, start: number, end: number): void;
  /** An expired hash field, whose name is given, is removed. */
  fieldExpired?(buffer: Uint8Array, start: number, end: number): void;
  /** A lookup skipped expired data that is not yet removed. `fields` is the number of hash fields, or 0 for the whole key. */
  keyOverdue(buffer: Uint8Array, start: number, end: number, fields: number): void;
}
