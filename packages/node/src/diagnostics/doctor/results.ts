/** Constructors and number formatting for check results. */
import type { CheckResult } from "../../server/commands/checkup-view.ts";

export function good(check: string, symptom: string): CheckResult {
  return { check, state: "good", symptom, cause: null, command: null };
}

/** The check could not run, and `symptom` says why. */
export function unknown(check: string, symptom: string, command?: string): CheckResult {
  return { check, state: "unknown", symptom, cause: null, command: command ?? null };
}

/** An item that only an operator can verify. */
export function manual(check: string, symptom: string, command: string | null = null): CheckResult {
  return { check, state: "manual", symptom, cause: null, command };
}

export interface Found {
  readonly symptom: string;
  readonly cause: string;
  readonly command: string;
}

export function warning(check: string, found: Found): CheckResult {
  return { check, state: "warning", ...found };
}

export function error(check: string, found: Found): CheckResult {
  return { check, state: "error", ...found };
}

const UNITS = ["bytes", "KiB", "MiB", "GiB", "TiB"];

/** `1.5 GiB` */
export function sizeText(bytes: number): string {
  const power = bytes < 1 ? 0 : Math.min(Math.floor(Math.log2(bytes) / 10), UNITS.length - 1);
  const amount = bytes / 1024 ** power;
  return `${amount < 10 && power > 0 ? amount.toFixed(1) : Math.round(amount)} ${UNITS[power]}`;
}

/** `0.4 ms`, `12 ms`, `3.2 s` */
export function timeText(durationMs: number): string {
  if (durationMs >= 1000) return `${(durationMs / 1000).toFixed(1)} s`;
  return `${durationMs < 10 ? durationMs.toFixed(1) : Math.round(durationMs)} ms`;
}
