/** Limits how much work of one kind starts per event loop iteration. The rest waits in FIFO order. */

export interface TurnWaiter {
  /** The work's share of the limit. */
  readonly weight: number;
  giveTurn(): void;
}

export class TurnQueue {
  readonly #perTurnMax: number;
  /** In order of arrival. */
  readonly #waiting = new Set<TurnWaiter>();
  /** The weight admitted since the last reset. A reset is scheduled only when the limit is reached. */
  #givenCount = 0;

  constructor(perTurnMax: number) {
    this.#perTurnMax = perTurnMax;
  }

  /** Returns true if the work may start now. Otherwise `giveTurn` is called later. */
  take(waiter: TurnWaiter): boolean {
    const hasRoom = this.#hasRoom();
    if (hasRoom) this.#count(waiter);
    else this.#waiting.add(waiter);
    return hasRoom;
  }

  /** Runs the work now, or queues it. */
  run(work: () => void): void {
    if (this.take({ weight: 1, giveTurn: work })) work();
  }

  #hasRoom(): boolean {
    return this.#givenCount < this.#perTurnMax;
  }

  #count({ weight }: TurnWaiter): void {
    this.#givenCount += weight;
    if (!this.#hasRoom()) setImmediate(() => this.#nextTurn());
  }

  #nextTurn(): void {
    this.#givenCount = 0;
    for (const waiter of this.#waiting) {
      if (!this.#hasRoom()) return;
      this.#waiting.delete(waiter);
      this.#count(waiter);
      waiter.giveTurn();
    }
  }
}
