/**
 * Schedules rounds, each of which processes all input that has arrived since the previous one. An exception in a round indicates a violated
 * invariant and stops the replica.
 */
export interface RoundsPorts {
  /** Runs soon, after the I/O that is ready now. */
  defer(run: () => void): void;
  isStopped(): boolean;
  work(): void;
  failed(error: Error): void;
}

export class Rounds {
  readonly #ports: RoundsPorts;
  #isPlanned = false;

  constructor(ports: RoundsPorts) {
    this.#ports = ports;
  }

  get isPlanned(): boolean {
    return this.#isPlanned;
  }

  /** Schedules a round, unless one is already scheduled. */
  plan(): void {
    if (this.#isPlanned || this.#ports.isStopped()) return;
    this.#isPlanned = true;
    this.#ports.defer(this.#round);
  }

  readonly #round = (): void => {
    this.#isPlanned = false;
    if (this.#ports.isStopped()) return;
    try {
      this.#ports.work();
    } catch (error) {
      this.#ports.failed(error as Error);
    }
  };
}
