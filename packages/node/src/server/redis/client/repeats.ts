/**
 * A request that has waited for the disk runs again from its start. This counts its commands, so that the statistics, monitors and
 * logs get each of them once.
 */
export class Repeats {
  #count = 0;
  #reportedBefore = 0;

  /** The commands that all attempts of the running request have reached. */
  get reported(): number {
    return Math.max(this.#count, this.#reportedBefore);
  }

  /** An attempt begins, or the request has ended. */
  reset(reportedBefore = 0): void {
    this.#count = 0;
    this.#reportedBefore = reportedBefore;
  }

  /** Counts a command, and returns whether no earlier attempt has reported it. */
  isNew(): boolean {
    return this.#reportedBefore <= this.#count++;
  }
}
