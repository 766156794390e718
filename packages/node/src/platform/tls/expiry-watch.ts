/** Decides when a certificate, CA or revocation list expires soon, and reports that once per threshold and once at the expiry. */
import type { CredentialEvent, Ending, CredentialUse } from "./live-credentials.ts";

/*
 * Decides how early to warn about an expiring certificate. A one-year certificate needs a month's notice. One that
 * lasts days is renewed automatically (by Vault, with a tenth of its lifetime left), and fixed thresholds would warn
 * about it all the time.
 */

export const DAY_MS: number = 24 * 3600 * 1000;
/** The notice period of `ferrite status` and `ferrite doctor`. */
export const NOTICE_DAYS = 30;

export interface Validity {
  /** Unix ms. */
  readonly validFromMs: number;
  readonly validUntilMs: number;
}

/** Returns `days`, or a twentieth of the lifetime if `days` exceeds a tenth of it. */
export function expiryNoticeMs({ validFromMs, validUntilMs }: Validity, days: number): number {
  const lifeMs = validUntilMs - validFromMs;
  const noticeMs = days * DAY_MS;
  return noticeMs <= lifeMs / 10 ? noticeMs : lifeMs / 20;
}

/** Also true after expiry. */
export function endsSoon(validity: Validity, days: number, nowMs: number): boolean {
  return validity.validUntilMs - nowMs <= expiryNoticeMs(validity, days);
}

/** Rounded down, and negative after expiry. */
export function daysLeft(untilMs: number, nowMs: number): number {
  return Math.floor((untilMs - nowMs) / DAY_MS);
}

export class ExpiryWatch {
  readonly #use: CredentialUse;
  readonly #onEvent: (event: CredentialEvent) => void;
  /** The smallest threshold reported for each item, in ms; 0 after its expiry. */
  #reported = new Map<string, number>();

  constructor(use: CredentialUse, onEvent: (event: CredentialEvent) => void) {
    this.#use = use;
    this.#onEvent = onEvent;
  }

  /** `thresholdDays` may be in any order. Items that are no longer in `endings` are forgotten. */
  check(endings: readonly Ending[], thresholdDays: readonly number[], nowMs: number): void {
    const told = new Map<string, number>();
    for (const ending of endings) {
      const before = this.#reported.get(ending.id) ?? Infinity;
      const reached = smallestReached(ending.untilMs - nowMs, thresholdsMs(ending, thresholdDays));
      told.set(ending.id, Math.min(before, reached));
      if (reached < before) this.#report(ending, nowMs);
    }
    this.#reported = told;
  }

  #report(ending: Ending, nowMs: number): void {
    const left = daysLeft(ending.untilMs, nowMs);
    const use = this.#use;
    if (ending.untilMs <= nowMs) this.#onEvent({ use, kind: "expired", ending });
    else this.#onEvent({ use, kind: "expiring", ending, daysLeft: left });
  }
}

/** Revocation lists are reissued every few days, so only thresholds within the last third of their lifetime apply. */
function thresholdsMs(
  { kind, fromMs, untilMs }: Ending,
  thresholdDays: readonly number[],
): readonly number[] {
  if (kind === "revocation_list") {
    return thresholdDays.map((days) => days * DAY_MS).filter((ms) => ms <= (untilMs - fromMs) / 3);
  }
  const validity = { validFromMs: fromMs, validUntilMs: untilMs };
  return thresholdDays.map((days) => expiryNoticeMs(validity, days));
}

/** Returns 0 after expiry, and Infinity if no threshold is reached yet. */
function smallestReached(leftMs: number, thresholds: readonly number[]): number {
  if (leftMs <= 0) return 0;
  return Math.min(Infinity, ...thresholds.filter((thresholdMs) => leftMs <= thresholdMs));
}
