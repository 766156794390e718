/**
 * Decides how early to warn about an expiring certificate. A one-year certificate needs a month's notice. One that
 * lasts days is renewed automatically (by Vault, with a tenth of its lifetime left), and fixed thresholds would warn
 * about it all the time.
 */

const DAY_MS = 24 * 3600 * 1000;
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
