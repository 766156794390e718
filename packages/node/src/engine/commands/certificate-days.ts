/** The remaining validity of a certificate, for INFO and FERRITE.STATUS. */

const DAY_MS = 86_400_000;

/** Returns whole days, rounded down, and negative after expiry. Both times are in Unix ms. */
export function certificateDaysLeft(untilMs: number, nowMs: number): number {
  return Math.floor((untilMs - nowMs) / DAY_MS);
}
