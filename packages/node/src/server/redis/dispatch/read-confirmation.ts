/**
 * Which reads of a connection a confirmation by the leader covers: those whose bytes had arrived when it was asked for.
 * So a pipeline of linearizable reads costs one confirmation, and a read never uses one older than itself.
 */
export class ReadConfirmation {
  /** The stream offset of the client's first unconsumed byte. */
  consumedBytes = 0;
  /** Reads that end at or before this position in the client's stream of bytes are covered. */
  #coveredTo = 0;
  #pendingTo = -1;
  /** The error for the covered reads if the confirmation failed. */
  errorText: string | null = null;

  /**
   * The stream offset of the last request that also had to commit a no-op entry, to confirm that a key has expired
   * (expiring-keys.ts).
   */
  #timedAt = -1;

  /** Whether the next request needs the time confirmed. */
  get wantsTime(): boolean {
    return this.#timedAt === this.consumedBytes;
  }

  wantTime(): void {
    this.#timedAt = this.consumedBytes;
  }

  get inProgress(): boolean {
    return this.#pendingTo >= 0;
  }

  /** Whether the last confirmation covers the next request, which has `sizeBytes`. */
  coversNext(sizeBytes: number): boolean {
    return this.consumedBytes + sizeBytes <= this.#coveredTo;
  }

  /** Starts a confirmation. `waitingBytes` are received but not yet consumed. */
  begin(waitingBytes: number): void {
    this.#pendingTo = this.consumedBytes + waitingBytes;
  }

  end(errorText: string | null): void {
    this.#coveredTo = this.#pendingTo;
    this.#pendingTo = -1;
    this.errorText = errorText;
  }
}
