/** A manual clock. */
export class VirtualTime {
  nowMs = 1_000_000;
  #sleepers: { readonly dueMs: number; readonly wake: () => void }[] = [];

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.#sleepers.push({ dueMs: this.nowMs + ms, wake: resolve });
    });
  }

  /** The times at which pending sleeps end, in ms from now and in ascending order. */
  get dueInMs(): number[] {
    return this.#sleepers.map(({ dueMs }) => dueMs - this.nowMs).sort((a, b) => a - b);
  }

  /** Advances time, ends the sleeps that are due, and lets their promise callbacks run. */
  async advance(ms: number): Promise<void> {
    this.nowMs += ms;
    const due = this.#sleepers.filter((sleeper) => sleeper.dueMs <= this.nowMs);
    this.#sleepers = this.#sleepers.filter((sleeper) => sleeper.dueMs > this.nowMs);
    for (const sleeper of due) sleeper.wake();
    await settled();
  }
}

/** Resolves after all pending microtasks. */
export function settled(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
