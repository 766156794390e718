/** Requests of the second that runs, for each who asks. Those are as many as there are tokens. */
const SECOND_MS = 1000;

export class RequestRate {
  readonly #requestsPerSecondMax: number;
  #second = 0;
  readonly #counts = new Map<string, number>();

  constructor(requestsPerSecondMax: number) {
    this.#requestsPerSecondMax = requestsPerSecondMax;
  }

  /** False when it is one too many. */
  take(who: string, nowMs: number): boolean {
    const second = Math.floor(nowMs / SECOND_MS);
    if (second !== this.#second) this.#counts.clear();
    this.#second = second;
    const count = (this.#counts.get(who) ?? 0) + 1;
    this.#counts.set(who, count);
    return count <= this.#requestsPerSecondMax;
  }
}
