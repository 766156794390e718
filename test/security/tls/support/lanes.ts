/** A small pool of resources, so that tests that mostly wait can run concurrently. */
export class Lanes<T> {
  readonly #free: T[];
  readonly #waiting: ((lane: T) => void)[] = [];

  constructor(lanes: readonly T[]) {
    this.#free = [...lanes];
  }

  /** Waits for a free resource, and runs the given function with it. */
  async use<R>(run: (lane: T) => Promise<R>): Promise<R> {
    const free = this.#free.shift();
    const lane = free ?? (await new Promise<T>((resolve) => this.#waiting.push(resolve)));
    try {
      return await run(lane);
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#free.push(lane);
      else next(lane);
    }
  }
}
