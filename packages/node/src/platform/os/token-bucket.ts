export interface Rate {
  /** The capacity of the bucket. */
  readonly burst: number;
  readonly perSecond: number;
}

/** A token bucket that starts full. The caller passes the time, so that the simulator can use it too. */
export class TokenBucket {
  /** A new rate applies from the previous `take` on. */
  rate: Rate;
  #tokens: number;
  #filledAtMs: number;

  constructor(rate: Rate, nowMs: number) {
    this.rate = rate;
    this.#tokens = rate.burst;
    this.#filledAtMs = nowMs;
  }

  /** Returns false, and takes nothing, if fewer than `amount` tokens are left. */
  take(amount: number, nowMs: number): boolean {
    const { burst, perSecond } = this.rate;
    const elapsedMs = Math.max(0, nowMs - this.#filledAtMs);
    this.#tokens = Math.min(burst, this.#tokens + (elapsedMs * perSecond) / 1000);
    this.#filledAtMs = nowMs;
    if (amount > this.#tokens) return false;
    this.#tokens -= amount;
    return true;
  }

  /** Takes more tokens after a `take`, even if that leaves a debt. */
  owe(amount: number): void {
    this.#tokens -= amount;
  }

  /** Whether a debt is left at this time. */
  owes(nowMs: number): boolean {
    return this.#tokens + ((nowMs - this.#filledAtMs) * this.rate.perSecond) / 1000 < 0;
  }
}
