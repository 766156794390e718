/** Reads and prints points in time. */
import { InvalidArgumentError } from "commander";
import { durationMs } from "../connection/connection-options.ts";

/** A time of day that is at most this far ahead is more likely a mistake than yesterday's. */
const MISTAKEN_MS_MAX = 3 * 3_600_000;
const TIME_OF_DAY = /^([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d))?$/;

/**
 * Parses a date, a duration before now, or the last occurrence of a local time. Returns Unix ms.
 * @throws InvalidArgumentError
 */
export function readTime(text: string): number {
  const nowMs = Date.now();
  const agoMs = durationMs(text);
  if (agoMs !== null) return Math.max(nowMs - agoMs, 0);
  const [, hours, minutes, seconds = "0"] = TIME_OF_DAY.exec(text) ?? [];
  if (hours !== undefined) {
    const time = new Date(nowMs);
    time.setHours(Number(hours), Number(minutes), Number(seconds), 0);
    const aheadMs = time.getTime() - nowMs;
    if (aheadMs <= 0) return time.getTime();
    if (aheadMs > MISTAKEN_MS_MAX) return time.setDate(time.getDate() - 1);
    throw new InvalidArgumentError("That time is still ahead here; for yesterday, give the date.");
  }
  const timeMs = /^\d{4}-\d\d-\d\d(?:T|$)/.test(text) ? Date.parse(text) : Number.NaN;
  if (Number.isFinite(timeMs)) return timeMs;
  throw new InvalidArgumentError(
    "It must be a time like 2026-03-01T06:30:00Z, a local time like 14:02, or a duration like 2h.",
  );
}

export function timeText(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
