const WINDOW_MS = 1000;

/** Counts events per key in windows of one second. It keeps only the keys of the current window. */
export class FixedWindowCounter {
  readonly #counts = new Map<string, number>();
  #window = -1;

  /** When the window of the latest event ends. */
  get windowEndMs(): number {
    return (this.#window + 1) * WINDOW_MS;
  }

  /** Counts an event, and returns false if `key` has had more than `max` in this window. */
  take(max: number, nowMs: number, key = ""): boolean {
    const window = Math.floor(nowMs / WINDOW_MS);
    if (window !== this.#window) this.#counts.clear();
    this.#window = window;
    const count = (this.#counts.get(key) ?? 0) + 1;
    this.#counts.set(key, count);
    return count <= max;
  }
}
