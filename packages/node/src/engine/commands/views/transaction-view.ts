/** What a client has queued behind MULTI, and the keys that it watches. */
export interface TransactionView {
  /** -1: none was begun. */
  readonly queuedCommands: number;
  readonly queuedBytes: number;
  readonly watchedKeyCount: number;
  /** Whether a watched key has changed, so that the next transaction will not run. */
  readonly isOvertaken: boolean;
  /** Watches a key of a database, whose bytes are copied. The error when that is too much, or null. */
  watch(key: Uint8Array, database: number): string | null;
  unwatch(): void;
  /** Forgets what was queued and watched (RESET). */
  discard(): void;
}
