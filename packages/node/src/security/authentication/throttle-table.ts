/**
 * A bounded table of failed-login records. An attacker who can choose keys (any user name, many addresses) must not be able to evict the
 * records that delay them. Records that cause no delay are therefore evicted first, down to a minimum share, and then the least recently
 * used delaying record. Flooding the table with delaying records is costly: each needs more than `freeFailures` failed logins.
 */
import { newThrottleRecord, type ThrottleRecord } from "./throttle-record.ts";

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
