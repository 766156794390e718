/**
 * Slows down password guessing. Failures are counted per user and address (against brute force), and per address across all
 * users (against password spraying). Further attempts wait for a time slot, and are refused if too many are already waiting.
 *
 * The throttle must not lock out legitimate clients or leak information:
 * - Authenticated connections are never affected.
 * - Local clients, which give the administrator a way in, and certificate logins are never delayed. Wrong local guesses still use
 *   the hashing thread.
 * - A correct password waits like any other, or the delay itself would reveal wrong guesses at full speed. It is never refused
 *   because of failures from another address.
 * - Unknown user names are counted like existing ones.
 *
 * The caller supplies the time, in milliseconds from a monotonic clock.
 */
import { hash } from "node:crypto";
import {
  countFailure,
  delayAfter,
  forget,
  nextSlot,
  ThrottleTable,
  type ThrottleRecord,
  type ThrottleRule,
} from "./throttle-table.ts";

export interface ThrottleSettings {
  readonly isEnabled: boolean;
  /** The longest delay between attempts for one user from one address. The delay per address is limited to a tenth of this. */
  readonly maxDelayMs: number;
}

export const THROTTLE_SETTINGS_DEFAULT: ThrottleSettings = { isEnabled: true, maxDelayMs: 10_000 };

/** Internal limits of the throttle. */
export type ThrottleLimits = Readonly<typeof THROTTLE_LIMITS_DEFAULT>;

export const THROTTLE_LIMITS_DEFAULT = {
  freeFailuresPerUser: 3,
  freeFailuresPerAddress: 20,
  baseDelayMs: 100,
  waitingPerUserMax: 4,
  waitingPerAddressMax: 16,
  forgetAfterMs: 15 * 60_000,
  /** The maximum number of records in each of the two tables. */
  entriesMax: 10_000,
};

/** An admitted attempt. The caller must pass the ticket to `settle`. */
export interface ThrottleTicket {
  readonly userKey: string;
  readonly addressKey: string;
  readonly user: ThrottleRecord;
  readonly address: ThrottleRecord;
  isWaiting: boolean;
}

export type ThrottleAdmission =
  | { readonly kind: "admitted"; readonly waitMs: number; readonly ticket: ThrottleTicket }
  | { readonly kind: "refused"; readonly retryAfterMs: number };

/** Longer names are replaced by their hash, so that a client cannot control the size of a record. */
const NAME_BYTES_PLAIN_MAX = 64;
const ADDRESS_DELAY_DIVISOR = 10;

export class AuthThrottle {
  readonly #limits: ThrottleLimits;
  readonly #users: ThrottleTable;
  readonly #addresses: ThrottleTable;
  #isEnabled = true;
  #userRule!: ThrottleRule;
  #addressRule!: ThrottleRule;

  constructor(settings: ThrottleSettings, limits: Partial<ThrottleLimits> = {}) {
    this.#limits = { ...THROTTLE_LIMITS_DEFAULT, ...limits };
    const { entriesMax, freeFailuresPerUser, freeFailuresPerAddress } = this.#limits;
    this.#users = new ThrottleTable(entriesMax, freeFailuresPerUser);
    this.#addresses = new ThrottleTable(entriesMax, freeFailuresPerAddress);
    this.configure(settings);
  }

  /** Applies changed settings (CONFIG SET). Disabling the throttle clears all records. */
  configure(settings: ThrottleSettings): void {
    const limits = this.#limits;
    this.#isEnabled = settings.isEnabled;
    this.#userRule = {
      freeFailures: limits.freeFailuresPerUser,
      baseDelayMs: limits.baseDelayMs,
      maxDelayMs: settings.maxDelayMs,
      waitingMax: limits.waitingPerUserMax,
      forgetOneAfterMs: limits.forgetAfterMs,
      forgetAllAfterMs: limits.forgetAfterMs,
    };
    this.#addressRule = {
      freeFailures: limits.freeFailuresPerAddress,
      baseDelayMs: limits.baseDelayMs,
      maxDelayMs: Math.max(Math.floor(settings.maxDelayMs / ADDRESS_DELAY_DIVISOR), 1),
      waitingMax: limits.waitingPerAddressMax,
      // Many clients can share an address, so their occasional failures must not accumulate.
      forgetOneAfterMs: Math.floor(limits.forgetAfterMs / limits.freeFailuresPerAddress),
      forgetAllAfterMs: limits.forgetAfterMs,
    };
    if (settings.isEnabled) return;
    this.#users.clear();
    this.#addresses.clear();
  }

  /** Decides whether and when an attempt may be checked. `address` comes from `addressGroup`. Returns null if the throttle is off. */
  admit(name: string, address: string, nowMs: number): ThrottleAdmission | null {
    if (!this.#isEnabled) return null;
    const userKey = throttleKey(name, address);
    const user = this.#users.obtain(userKey);
    const addressRecord = this.#addresses.obtain(address);
    forget(user, this.#userRule, nowMs);
    forget(addressRecord, this.#addressRule, nowMs);
    const userSlotMs = nextSlot(user, this.#userRule, nowMs);
    const addressSlotMs = nextSlot(addressRecord, this.#addressRule, nowMs);
    if (userSlotMs === null || addressSlotMs === null) {
      const freeAtMs = Math.max(user.nextSlotMs, addressRecord.nextSlotMs);
      return { kind: "refused", retryAfterMs: freeAtMs - nowMs };
    }
    const slotMs = Math.max(userSlotMs, addressSlotMs);
    const isWaiting = slotMs > nowMs;
    const ticket = { userKey, addressKey: address, user, address: addressRecord, isWaiting };
    this.#reserve(ticket, userSlotMs, addressSlotMs);
    return { kind: "admitted", waitMs: slotMs - nowMs, ticket };
  }

  /** Marks the end of the attempt's wait and the start of its check. */
  begin(ticket: ThrottleTicket): void {
    if (!ticket.isWaiting) return;
    ticket.isWaiting = false;
    ticket.user.waiting--;
    ticket.address.waiting--;
  }

  /** Records the outcome of an attempt. "unknown" means that the check gave no verdict. */
  settle(ticket: ThrottleTicket, outcome: "success" | "failure" | "unknown", nowMs: number): void {
    this.begin(ticket);
    ticket.user.inFlight--;
    ticket.address.inFlight--;
    if (outcome === "failure") {
      countFailure(ticket.user, this.#userRule, nowMs);
      countFailure(ticket.address, this.#addressRule, nowMs);
    }
    // Success clears only the user's record. The address keeps its failures, because an attacker may have a valid account too.
    if (outcome === "success") {
      ticket.user.failures = 0;
      ticket.user.nextSlotMs = nowMs;
    }
    if (!this.#isEnabled) return;
    this.#put(this.#users, ticket.userKey, ticket.user);
    this.#put(this.#addresses, ticket.addressKey, ticket.address);
  }

  /** The number of user and address pairs whose attempts are delayed. */
  get delayedUsers(): number {
    return this.#users.delayedCount;
  }

  get delayedAddresses(): number {
    return this.#addresses.delayedCount;
  }

  get entries(): number {
    return this.#users.size + this.#addresses.size;
  }

  /** The two records advance independently: waiting for a slot of one does not use up slots of the other. */
  #reserve(ticket: ThrottleTicket, userSlotMs: number, addressSlotMs: number): void {
    const { user, address } = ticket;
    user.inFlight++;
    address.inFlight++;
    if (ticket.isWaiting) {
      user.waiting++;
      address.waiting++;
    }
    // In-flight attempts count as failures of the user, or concurrent guesses would be unlimited. They do not count for the address,
    // from which many users may log in at once after a restart; the hashing queue bounds those.
    user.nextSlotMs = userSlotMs + delayAfter(user.failures + user.inFlight, this.#userRule);
    address.nextSlotMs = addressSlotMs + delayAfter(address.failures, this.#addressRule);
  }

  #put(table: ThrottleTable, key: string, record: ThrottleRecord): void {
    // A record without failures need not be kept. A record that was evicted in the meantime is reinserted with its counts.
    if (record.failures === 0 && record.inFlight === 0) table.drop(key);
    else table.settle(key, record);
  }
}

function throttleKey(name: string, address: string): string {
  const short = name.length <= NAME_BYTES_PLAIN_MAX ? `=${name}` : `#${hash("sha256", name)}`;
  return `${address} ${short}`;
}
