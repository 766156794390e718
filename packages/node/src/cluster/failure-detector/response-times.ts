/**
 * A phi accrual failure detector (Hayashibara et al., 2004) for one member. The usual form samples the intervals between heartbeats. This
 * one samples round-trip times, because pings are irregular. On a busy machine replies are slower, so suspicion starts later.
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

  get isKnown(): boolean {
    return this.#lastMs.length > 0;
  }

  /** Whether there are enough samples to judge when a reply is late. */
  get isWellKnown(): boolean {
    return this.#lastMs.length >= ACQUAINTED_ANSWERS;
  }

  get meanMs(): number {
    return this.#meanMs;
  }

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
    // With few samples the measured deviation is unreliable, so a larger one is assumed.
    const unknownMs = FIRST_RESPONSE_MS / count;
    this.#deviationMs = Math.max(DEVIATION_MS_MIN, unknownMs, Math.sqrt(squares / count));
  }

  /** -log10 of the probability that a reply takes longer than `elapsedMs`: 1 is one in ten, 8 one in a hundred million. */
  phi(elapsedMs: number): number {
    const y = (elapsedMs - this.#meanMs) / this.#deviationMs;
    // A logistic approximation of the normal distribution's tail. The exponent is capped so that `Math.exp` cannot overflow.
    const exponent = y * (1.5976 + 0.070566 * y * y);
    return Math.log1p(Math.exp(Math.min(exponent, 700))) / Math.LN10;
  }
}
