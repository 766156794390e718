/** Reports an upcoming expiry once per threshold, and the expiry itself once. */
import type { CredentialEvent, Ending } from "./credential-events.ts";
import { expiryNoticeMs } from "./expiry-notice.ts";
import type { CredentialUse } from "./live-credentials.ts";

export const DAY_MS: number = 24 * 3600 * 1000;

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
