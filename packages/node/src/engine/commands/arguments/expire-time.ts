/** Converts a client's expiry time (seconds or milliseconds, relative or absolute) to Unix ms. */
import { keepsLongExpiries } from "../../replay/level-rules.ts";
import { INT64_MAX, INT64_MIN } from "./integer.ts";

/**
 * The latest expiry that is stored: the largest safe integer, in the year 287396. Redis accepts 63 bits, so later times
 * are clamped to this one.
 */
export const EXPIRY_MS_MAX: number = Number.MAX_SAFE_INTEGER;

/** Stands for a time that Redis rejects. */
export const INVALID_EXPIRY = -1;

export interface ExpiryForm {
  readonly unit: "seconds" | "milliseconds";
  readonly origin: "now" | "epoch";
}

/**
 * For SET, GETEX and similar commands. Returns `INVALID_EXPIRY` if the time is not positive or exceeds 63 bits of
 * milliseconds.
 */
export function positiveExpiry(
  value: number | bigint,
  form: ExpiryForm,
  nowMs: number,
  featureLevel?: number,
): number {
  if (value <= 0) return INVALID_EXPIRY;
  const factor = form.unit === "seconds" ? 1000 : 1;
  const base = form.origin === "now" ? nowMs : 0;
  if (typeof value === "number") {
    const expireAtMs = value * factor + base;
    if (expireAtMs <= EXPIRY_MS_MAX) return expireAtMs;
  }
  const exact = BigInt(value) * BigInt(factor) + BigInt(base);
  if (exact > INT64_MAX) return INVALID_EXPIRY;
  return clamped(exact, featureLevel);
}

function clamped(expireAtMs: bigint, featureLevel: number | undefined): number {
  return keepsLongExpiries(featureLevel)
    ? Math.min(Number(expireAtMs), EXPIRY_MS_MAX)
    : EXPIRY_MS_MAX;
}

/** For the EXPIRE commands, which also accept past times. Returns null if the time overflows 63 bits of milliseconds. */
export function anyExpiry(
  value: number | bigint,
  form: ExpiryForm,
  nowMs: number,
  featureLevel?: number,
): number | null {
  const factor = form.unit === "seconds" ? 1000n : 1n;
  const base = form.origin === "now" ? nowMs : 0;
  if (typeof value === "number") {
    const expireAtMs = value * Number(factor) + base;
    if (Math.abs(expireAtMs) <= EXPIRY_MS_MAX) return expireAtMs;
  }
  const scaled = BigInt(value) * factor;
  if (scaled > INT64_MAX || scaled < INT64_MIN || scaled + BigInt(base) > INT64_MAX) return null;
  return scaled > 0n ? clamped(scaled + BigInt(base), featureLevel) : -EXPIRY_MS_MAX;
}
