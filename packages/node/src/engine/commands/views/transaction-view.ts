/** A client's MULTI queue and watched keys. */
export interface TransactionView {
  /** -1 outside a transaction. */
  readonly queuedCommands: number;
  readonly queuedBytes: number;
  readonly watchedKeyCount: number;
  /** Whether a watched key has changed, so that the next transaction will not run. */
  readonly hasWatchedKeyChanged: boolean;
  /** Watches a key, whose bytes are copied. Returns an error text if that exceeds a limit, or null. */
  watch(key: Uint8Array, database: number): string | null;
  unwatch(): void;
  /** Discards the queue and the watched keys (RESET). */
  discard(): void;
}
