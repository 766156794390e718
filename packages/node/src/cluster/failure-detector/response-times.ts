/**
 * How long a member takes to answer, and how unlikely it is by now that it still will (phi accrual: Hayashibara and others,
 * 2004). The usual form counts the time between heartbeats; this one the time from question to answer, as questions come
 * at uneven times. On a busy machine answers take longer, and so does the suspicion.
 */
import {
  ACQUAINTED_ANSWERS,
  DEVIATION_MS_MIN,
  FIRST_RESPONSE_MS,
  RESPONSE_MS_MAX,
  RESPONSES_KEPT,
} from "./limits.ts";

export class ResponseTimes {
  readonly #lastMs: number[] = [];
  #meanMs: number = FIRST_RESPONSE_MS;
  #deviationMs: number = FIRST_RESPONSE_MS;

  /** Has it ever answered? */
  get isKnown(): boolean {
    return this.#lastMs.length > 0;
  }

  /** Has it answered often enough that an early one does not make it late? */
  get isWellKnown(): boolean {
    return this.#lastMs.length >= ACQUAINTED_ANSWERS;
  }

  get meanMs(): number {
    return this.#meanMs;
  }

  /** By then an answer has usually come. */
  get usualMs(): number {
    return this.#meanMs + this.#deviationMs;
  }

  add(responseMs: number): void {
    if (responseMs > RESPONSE_MS_MAX && this.isKnown) return;
    this.#lastMs.push(Math.min(responseMs, RESPONSE_MS_MAX));
    if (this.#lastMs.length > RESPONSES_KEPT) this.#lastMs.shift();
    const count = this.#lastMs.length;
    this.#meanMs = this.#lastMs.reduce((sum, each) => sum + each, 0) / count;
    const squares = this.#lastMs.reduce((sum, each) => sum + (each - this.#meanMs) ** 2, 0);
    // Few answers say little of how much they vary.
    const unknownMs = FIRST_RESPONSE_MS / count;
    this.#deviationMs = Math.max(DEVIATION_MS_MIN, unknownMs, Math.sqrt(squares / count));
  }

  /** -log10 of the share of answers that take longer than this: 1 is one in ten, 8 one in a hundred million. */
  phi(elapsedMs: number): number {
    const y = (elapsedMs - this.#meanMs) / this.#deviationMs;
    // The normal distribution's tail by a logistic curve; the ends are where it would round to 0 or 1.
    const exponent = y * (1.5976 + 0.070566 * y * y);
    return Math.log1p(Math.exp(Math.min(exponent, 700))) / Math.LN10;
  }
}
