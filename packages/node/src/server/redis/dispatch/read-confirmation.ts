/**
 * Which reads of a connection a confirmation by the leader covers: those whose bytes had arrived when it was asked for.
 * So a pipeline of linearizable reads costs one confirmation, and a read never uses one older than itself.
 */
export class ReadConfirmation {
  /** Where the first byte not consumed stands in all that this client ever sent. */
  consumedBytes = 0;
  /** Reads that end at or before this position in the client's stream of bytes are covered. */
  #coveredTo = 0;
  #pendingTo = -1;
  /** The answer of the covered reads when the leader could not be asked. */
  errorText: string | null = null;

  /** Where the last request begins that has wanted the time confirmed too (expiring-keys.ts). */
  #timedAt = -1;

  /** The next request has. */
  get wantsTime(): boolean {
    return this.#timedAt === this.consumedBytes;
  }

  wantTime(): void {
    this.#timedAt = this.consumedBytes;
  }

  get inProgress(): boolean {
    return this.#pendingTo >= 0;
  }

  /** Whether it covers the next request, which has `sizeBytes`. */
  coversNext(sizeBytes: number): boolean {
    return this.consumedBytes + sizeBytes <= this.#coveredTo;
  }

  /** The leader is asked now, with `waitingBytes` received and not consumed. */
  begin(waitingBytes: number): void {
    this.#pendingTo = this.consumedBytes + waitingBytes;
  }

  end(errorText: string | null): void {
    this.#coveredTo = this.#pendingTo;
    this.#pendingTo = -1;
    this.errorText = errorText;
  }
}
