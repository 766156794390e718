/**
 * How long before its end a certificate is worth a word. Who has certificates for a year wants to hear of it a month before.
 * Those of a few days are renewed by programs, Vault's when a tenth is left: a month, a week and a day before their end is
 * always, and a warning that is always there is no warning.
 */

const DAY_MS = 24 * 3600 * 1000;
/** From then on `ferrite status` and `ferrite doctor` speak of it. */
export const NOTICE_DAYS = 30;

export interface Validity {
  /** Unix ms. */
  readonly validFromMs: number;
  readonly validUntilMs: number;
}

/** So many days; a twentieth of its life where the days are more than a tenth of it. */
export function endNoticeMs({ validFromMs, validUntilMs }: Validity, days: number): number {
  const lifeMs = validUntilMs - validFromMs;
  const noticeMs = days * DAY_MS;
  return noticeMs <= lifeMs / 10 ? noticeMs : lifeMs / 20;
}

/** Also when it has ended. */
export function endsSoon(validity: Validity, days: number, nowMs: number): boolean {
  return validity.validUntilMs - nowMs <= endNoticeMs(validity, days);
}
