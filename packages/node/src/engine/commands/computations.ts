/**
 * Who computes which missing value (FETCH_OR_COMPUTE): a part of the state, so that one client in the whole cluster does. Nobody knows
 * whether a client is still at it; so each has COMPUTE_MS, and then the next who asks may.
 */

/** Also how long others wait for it. */
export const COMPUTE_MS = 30_000;
/** Bytes of keys whose values are being computed. Beyond them several clients may compute the same. */
export const COMPUTED_KEYS_BYTES_MAX: number = 1024 * 1024;

interface Computation {
  readonly untilMs: number;
  /** What the client that computed has said; null: nothing yet. */
  readonly errorText: string | null;
}

/** Keys are named as `nameIn` does. */
export type ComputationRecord = readonly [key: string, untilMs: number, errorText: string | null];

export class Computations {
  /** Those that end first come first. */
  #byKey: Map<string, Computation> = new Map();
  #usedBytes = 0;

  /** The client that asks for `key` at `nowMs` is to compute it. False: another one does. */
  begin(key: string, nowMs: number): boolean {
    const present = this.#byKey.get(key);
    if (present?.errorText === null && present.untilMs > nowMs) return false;
    this.#forgetEnded(nowMs);
    if (this.#usedBytes + key.length <= COMPUTED_KEYS_BYTES_MAX) {
      this.#set(key, { untilMs: nowMs + COMPUTE_MS, errorText: null });
    }
    return true;
  }

  /** The value is there. */
  end(key: string): void {
    if (this.#byKey.delete(key)) this.#usedBytes -= key.length;
  }

  /** There will be none: those who wait are told why. False when nobody computes it. */
  fail(key: string, errorText: string, nowMs: number): boolean {
    if (this.#byKey.get(key)?.errorText !== null) return false;
    this.#set(key, { untilMs: nowMs + COMPUTE_MS, errorText });
    return true;
  }

  /** Whether nobody is at it any more. */
  isOver(key: string, nowMs: number): boolean {
    const present = this.#byKey.get(key);
    return present === undefined || present.untilMs <= nowMs;
  }

  errorOf(key: string): string | null {
    return this.#byKey.get(key)?.errorText ?? null;
  }

  /** Null when there are none. */
  record(): readonly ComputationRecord[] | null {
    if (this.#byKey.size === 0) return null;
    return [...this.#byKey].map(([key, { untilMs, errorText }]) => [key, untilMs, errorText]);
  }

  /** @throws TypeError when the records are none */
  restore(records: readonly ComputationRecord[] | null): void {
    this.#byKey = new Map();
    this.#usedBytes = 0;
    for (const [key, untilMs, errorText] of records ?? []) this.#set(key, { untilMs, errorText });
  }

  #set(key: string, computation: Computation): void {
    this.end(key);
    this.#byKey.set(key, computation);
    this.#usedBytes += key.length;
  }

  #forgetEnded(nowMs: number): void {
    for (const [key, { untilMs }] of this.#byKey) {
      if (untilMs > nowMs) return;
      this.end(key);
    }
  }
}
