/** Lets only so much work of one kind begin in a turn of the event loop; the rest waits for the next turns, in its order. */

export interface TurnWaiter {
  /** For how many its work counts. */
  readonly weight: number;
  giveTurn(): void;
}

export class TurnQueue {
  readonly #perTurnMax: number;
  /** The one that came first, first. */
  readonly #waiting = new Set<TurnWaiter>();
  /** Since a turn was last waited for, which is done only when there are enough. */
  #givenCount = 0;

  constructor(perTurnMax: number) {
    this.#perTurnMax = perTurnMax;
  }

  /** False: it is given one later. */
  take(waiter: TurnWaiter): boolean {
    const hasRoom = this.#hasRoom();
    if (hasRoom) this.#count(waiter);
    else this.#waiting.add(waiter);
    return hasRoom;
  }

  /** Now, or in its turn. */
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
