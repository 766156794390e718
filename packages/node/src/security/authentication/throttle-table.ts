/**
 * A bounded table of failed-login records. An attacker who can choose keys (any user name, many addresses) must not be able to evict the
 * records that delay them. Records that cause no delay are therefore evicted first, down to a minimum share, and then the least recently
 * used delaying record. Flooding the table with delaying records is costly: each needs more than `freeFailures` failed logins.
 */

/**
 * The failure count of one throttle key and its exponential backoff. Attempts get time slots, and each failure beyond the free ones
 * doubles the interval between slots.
 *
 *   failures   1  2  3  4      5      6       ...
 *   attempts   x--x--x--x------x------------x-------------------------x
 *              free     100 ms  200 ms        400 ms
 */
export interface ThrottleRule {
  /** Failures that cause no delay, to allow for typing mistakes. */
  readonly freeFailures: number;
  /** The delay after the first failure beyond the free ones. It doubles with each further failure. */
  readonly baseDelayMs: number;
  readonly maxDelayMs: number;
  /** Attempts that may wait for their slot; more are refused. */
  readonly waitingMax: number;
  /** Each period of this length without a failure reduces the count by one. */
  readonly forgetOneAfterMs: number;
  /** A period of this length without a failure resets the count. */
  readonly forgetAllAfterMs: number;
}

export interface ThrottleRecord {
  failures: number;
  /** Attempts that are being checked or wait for it: each may turn out to be a failure. */
  inFlight: number;
  waiting: number;
  /** The earliest time of the next attempt. */
  nextSlotMs: number;
  /** The time of the last failure, advanced as the count decays. */
  failedAtMs: number;
}

export function newThrottleRecord(): ThrottleRecord {
  return { failures: 0, inFlight: 0, waiting: 0, nextSlotMs: 0, failedAtMs: 0 };
}

/** Returns the interval between attempts, in milliseconds. */
export function delayAfter(failures: number, rule: ThrottleRule): number {
  const counted = failures - rule.freeFailures;
  if (counted <= 0) return 0;
  return Math.min(rule.baseDelayMs * 2 ** Math.min(counted - 1, 30), rule.maxDelayMs);
}

/** Reduces the failure count according to the time since the last failure. */
export function forget(record: ThrottleRecord, rule: ThrottleRule, nowMs: number): void {
  if (record.failures === 0) return;
  const silentMs = nowMs - record.failedAtMs;
  if (silentMs >= rule.forgetAllAfterMs) {
    record.failures = 0;
    return;
  }
  const forgotten = Math.min(Math.floor(silentMs / rule.forgetOneAfterMs), record.failures);
  record.failures -= forgotten;
  record.failedAtMs += forgotten * rule.forgetOneAfterMs;
}

/** Returns the time at which a new attempt may be checked, or null if too many attempts are already waiting. */
export function nextSlot(record: ThrottleRecord, rule: ThrottleRule, nowMs: number): number | null {
  const slotMs = Math.max(record.nextSlotMs, nowMs);
  return slotMs > nowMs && record.waiting >= rule.waitingMax ? null : slotMs;
}

export function countFailure(record: ThrottleRecord, rule: ThrottleRule, nowMs: number): void {
  // The count stops where it reaches the longest delay. Otherwise it would take days to decay after a long attack.
  const doublings = Math.ceil(Math.log2(rule.maxDelayMs / rule.baseDelayMs));
  const failuresMax = rule.freeFailures + Math.max(doublings, 0) + 1;
  record.failures = Math.min(record.failures + 1, failuresMax);
  record.failedAtMs = nowMs;
  record.nextSlotMs = Math.max(record.nextSlotMs, nowMs + delayAfter(record.failures, rule));
}

/** Records that cause no delay keep at least a quarter of the table. */
const HARMLESS_SHARE_DIVISOR = 4;

export class ThrottleTable {
  readonly #entriesMax: number;
  readonly #freeFailures: number;
  /** Both maps are ordered least recently used first. */
  readonly #harmless = new Map<string, ThrottleRecord>();
  readonly #delayed = new Map<string, ThrottleRecord>();

  constructor(entriesMax: number, freeFailures: number) {
    this.#entriesMax = entriesMax;
    this.#freeFailures = freeFailures;
  }

  get size(): number {
    return this.#harmless.size + this.#delayed.size;
  }

  /** Keys whose next attempt may have to wait. */
  get delayedCount(): number {
    return this.#delayed.size;
  }

  find(key: string): ThrottleRecord | undefined {
    return this.#delayed.get(key) ?? this.#harmless.get(key);
  }

  /** Returns the key's record, creating it if necessary. */
  obtain(key: string): ThrottleRecord {
    const record = this.find(key) ?? newThrottleRecord();
    this.settle(key, record);
    return record;
  }

  /** Call this after using or changing a record. It moves the record to the end of the right map and evicts any excess. */
  settle(key: string, record: ThrottleRecord): void {
    this.#harmless.delete(key);
    this.#delayed.delete(key);
    const isDelayed = record.failures > this.#freeFailures;
    (isDelayed ? this.#delayed : this.#harmless).set(key, record);
    while (this.size > this.#entriesMax) this.#evict();
  }

  drop(key: string): void {
    this.#harmless.delete(key);
    this.#delayed.delete(key);
  }

  clear(): void {
    this.#harmless.clear();
    this.#delayed.clear();
  }

  #evict(): void {
    // Without the minimum share, a table full of delaying records could never start counting a new key.
    const share = Math.ceil(this.#entriesMax / HARMLESS_SHARE_DIVISOR);
    const from = this.#harmless.size > share ? this.#harmless : this.#delayed;
    const oldest = from.keys().next();
    if (oldest.done === true) this.#harmless.clear();
    else from.delete(oldest.value);
  }
}
